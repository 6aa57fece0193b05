package io.claviger.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.claviger.server.ServerConfig;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests {@code wait_timeout_seconds} in LDLM's REST API. */
@Tag("full")
class RestWaitE2eTest {
    private static final String WAIT = "{\"name\":\"a\",\"wait_timeout_seconds\":0}";

    private final RestServer server = RestServer.withConsole(ServerConfig.builder());
    private final RestClient holder = server.session();

    @AfterEach
    void stop() {
        server.close();
    }

    private void awaitWaiters(int count) {
        RestServer.await(() -> server.lock("a").orElseThrow().waiting() == count, count + " waiters");
    }

    @Test
    void aRequestWaitsForItsTimeoutOrItsLock() {
        String key = holder.ask("/v1/lock", "{\"name\":\"a\"}").get("key").getAsString();
        RestClient waiter = server.session();
        JsonObject late = waiter.ask("/v1/lock", "{\"name\":\"a\",\"wait_timeout_seconds\":1}");
        assertThat(late.getAsJsonObject("error").get("code").getAsString()).isEqualTo("LockWaitTimeout");

        CompletableFuture<JsonObject> granted = CompletableFuture.supplyAsync(() -> waiter.ask("/v1/lock", WAIT));
        awaitWaiters(1);
        holder.ask("/v1/unlock", "{\"name\":\"a\",\"key\":\"" + key + "\"}");
        assertThat(granted.join().get("locked").getAsBoolean()).isTrue();
    }

    @Test
    void aClientThatLeavesGivesUpItsPlace() {
        holder.lock("a");
        String session = RestClient.json(server.client().post("/session", ""))
                .get("session_id")
                .getAsString();
        try (RawHttp raw = server.raw()) {
            raw.send("POST /v1/lock HTTP/1.1\r\nHost: localhost\r\nCookie: ldlm-session=" + session
                    + "\r\nContent-Length: " + WAIT.length() + "\r\n\r\n" + WAIT);
            awaitWaiters(1);
        }
        awaitWaiters(0);
    }
}
