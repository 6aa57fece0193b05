package io.claviger.server.http;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.server.TestServer;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests {@code wait_timeout_seconds} in LDLM's REST API. */
@Tag("full")
class RestWaitE2eTest {
    private static final String WAIT = "{\"name\":\"a\",\"wait_timeout_seconds\":0}";

    private final TestServer server = TestServer.builder().http().start();
    private final RestClient holder = RestClient.session(server);

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void aRequestWaitsForItsTimeoutOrItsLock() {
        String key = holder.ask("/v1/lock", "{\"name\":\"a\"}").get("key").getAsString();
        RestClient waiter = RestClient.session(server);
        JsonObject late = waiter.ask("/v1/lock", "{\"name\":\"a\",\"wait_timeout_seconds\":1}");
        assertThat(late.getAsJsonObject("error").get("code").getAsString()).isEqualTo("LockWaitTimeout");

        CompletableFuture<JsonObject> granted = CompletableFuture.supplyAsync(() -> waiter.ask("/v1/lock", WAIT));
        await().until(() -> server.lock("a").orElseThrow().waiting() == 1);
        holder.ask("/v1/unlock", "{\"name\":\"a\",\"key\":\"" + key + "\"}");
        assertThat(granted.join().get("locked").getAsBoolean()).isTrue();
    }

    @Test
    void aClientThatLeavesGivesUpItsPlace() {
        holder.lock("a");
        String session = RestClient.json(new RestClient(server.httpUri()).post("/session", ""))
                .get("session_id")
                .getAsString();
        try (RawSocket raw = new RawSocket(server.http())) {
            raw.send("POST /v1/lock HTTP/1.1\r\nHost: localhost\r\nCookie: ldlm-session=" + session
                    + "\r\nContent-Length: " + WAIT.length() + "\r\n\r\n" + WAIT);
            await().until(() -> server.lock("a").orElseThrow().waiting() == 1);
        }
        await().until(() -> server.lock("a").orElseThrow().waiting() == 0);
    }
}
