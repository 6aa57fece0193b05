package io.claviger.server.http;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.RawSocket;
import io.claviger.server.http.route.ApiResponse;
import io.claviger.server.http.route.HttpCallContext;
import io.claviger.server.http.route.HttpLimits;
import io.claviger.server.http.route.InvalidRequestException;
import io.claviger.server.http.route.RequestBodyReader;
import io.claviger.server.limits.Backlog;
import io.claviger.server.limits.Backlogs;
import io.javalin.Javalin;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the memory limits of a body while it arrives, while the server works on it, and while its request waits. */
class RequestBodyReaderTest {
    private static final int LIMIT_BYTES = 120_000;

    /** There is room to work on one such body, but not on two. */
    private static final String LONG = "x".repeat(15_000);

    private static final RequestBodyReader.EndpointRules RULES = new RequestBodyReader.EndpointRules(
            LIMIT_BYTES,
            ApiResponse.status(413, 3, "too large"),
            ApiResponse.status(400, 3, "truncated"),
            ApiResponse.status(503, 14, "too many requests are unfinished"));

    private final Backlog backlog = Backlogs.limitedTo(LIMIT_BYTES);
    private final CountDownLatch isInWork = new CountDownLatch(1);
    private final CompletableFuture<Void> slowWork = new CompletableFuture<>();

    @SuppressWarnings("NullAway.Init") // Each test starts it.
    private Javalin app;

    private void start(Duration work) {
        RequestBodyReader bodies = new RequestBodyReader(backlog, LIMIT_BYTES / 2, work);
        app = Javalin.create(config -> {
                    config.routes.exception(
                            InvalidRequestException.class,
                            (bad, context) -> bad.response().send(context));
                    config.routes.post(
                            "/quick",
                            context -> context.future(() -> bodies.read(HttpCallContext.jetty(context), RULES)));
                    config.routes.post(
                            "/slow",
                            context -> context.future(() -> bodies.read(HttpCallContext.jetty(context), RULES)
                                    .thenRun(isInWork::countDown)
                                    .thenCompose(read -> slowWork)));
                })
                .start("127.0.0.1", 0);
    }

    @AfterEach
    void stop() {
        slowWork.complete(null);
        app.stop();
    }

    private int status(String body) throws IOException {
        try (RawSocket client = new RawSocket(app.port())) {
            return client.post("/quick", "", body).response().status();
        }
    }

    @Test
    void aBodyIsRefusedWhileItArrives_ifTheBacklogIsFull() throws Exception {
        start(Duration.ofMinutes(1));
        // Other connections leave less room than the body needs, and each of them is smaller.
        for (int i = 0; i < 10; i++) {
            backlog.of(null, () -> {}).set(LIMIT_BYTES / 12);
        }
        try (RawSocket client = new RawSocket(app.port())) {
            client.send("POST /quick HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100000\r\n\r\n" + LONG);
            assertThat(client.response().status()).isEqualTo(503);
        }
    }

    @Test
    void longBodiesAreRefusedWhileOthersAreInWork_andUsualOnesAreNot() throws Exception {
        start(Duration.ofMinutes(1));
        try (RawSocket first = new RawSocket(app.port())) {
            first.post("/slow", "", LONG);
            assertThat(isInWork.await(20, TimeUnit.SECONDS)).isTrue();
            assertThat(status(LONG)).isEqualTo(503);
            assertThat(status("x".repeat(HttpLimits.USUAL_BODY_BYTES))).isEqualTo(200);

            slowWork.complete(null);
            assertThat(first.response().status()).isEqualTo(200);
            // The connection takes its next request only after the first one has given back its room.
            for (int i = 0; i < 5; i++) {
                assertThat(first.post("/quick", "", LONG).response().status()).isEqualTo(200);
            }
        }
    }

    @Test
    void aRequestThatWaitsGivesBackItsRoom_andIsClosedIfTheBacklogIsFull() throws Exception {
        start(Duration.ofMillis(50));
        try (RawSocket waiting = new RawSocket(app.port())) {
            waiting.post("/slow", "", LONG);
            assertThat(isInWork.await(20, TimeUnit.SECONDS)).isTrue();
            await("the room").atMost(Duration.ofSeconds(20)).until(() -> status(LONG) == 200);

            for (int i = 0; i < 10; i++) {
                backlog.of(null, () -> {}).set(LIMIT_BYTES / 10);
            }
            assertThat(waiting.isEnd()).isTrue();
        }
    }
}
