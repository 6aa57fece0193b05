package io.claviger.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.LockView;
import io.claviger.server.LdlmConfig;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how REST sessions begin, expire and end. */
class RestSessionE2eTest {
    private static final Duration IDLE = Duration.ofSeconds(1);

    @Test
    void anIdleSessionEndsAndFreesItsLocks() {
        try (RestServer server = new RestServer(RestServer.idle(IDLE))) {
            RestClient client;
            long asked;
            HttpResponse<String> granted;
            do {
                // A pause of the machine may end a session before its first request.
                client = server.session();
                asked = System.nanoTime();
                granted = client.post("/v1/lock", "{\"name\":\"a\"}");
            } while (granted.statusCode() == 401);
            assertThat(RestClient.json(granted).get("locked").getAsBoolean()).isTrue();
            server.awaitFree("a");
            assertThat(Duration.ofNanos(System.nanoTime() - asked)).isGreaterThanOrEqualTo(IDLE);
            HttpResponse<String> response = client.post("/v1/lock", "{\"name\":\"a\"}");
            assertThat(response.statusCode()).isEqualTo(401);
            assertThat(response.body()).contains("session cookie invalid or expired");
            assertThat(response.headers().allValues("set-cookie")).isEmpty();
        }
    }

    @Test
    void aSessionThatWasNeverUsedEndsAsWell() throws Exception {
        try (RestServer server = new RestServer(RestServer.idle(IDLE))) {
            RestClient client = server.session();
            // Wait without requests in between, since each request restarts the idle time.
            Thread.sleep(2 * IDLE.toMillis());
            assertThat(client.send("DELETE", "/session", "").statusCode()).isEqualTo(409);
        }
    }

    @Test
    @Tag("full")
    void everyRequestKeepsASessionAlsoOneThatFails() throws Exception {
        try (RestServer server = new RestServer(RestServer.idle(Duration.ofSeconds(3)))) {
            RestClient client = server.session();
            client.lock("a");
            String[] paths = {"/v1/lock", "/nowhere", "/session"};
            for (int i = 0; i < 6; i++) {
                Thread.sleep(1_000);
                client.send(i % 3 == 2 ? "GET" : "POST", paths[i % 3], "{");
            }
            assertThat(server.tryByText("a")).isEqualTo("not-granted");
            server.awaitFree("a");
        }
    }

    @Test
    void locksOutliveTheirSessionIfTheServerKeepsThem() {
        LdlmConfig keeping = LdlmConfig.DEFAULT.withKeepOnDisconnect(true);
        try (RestServer server = new RestServer(keeping)) {
            RestClient client = server.session();
            String key = client.lock("a");
            assertThat(client.send("DELETE", "/session", "").statusCode()).isEqualTo(200);
            assertThat(server.tryByText("a")).isEqualTo("not-granted");
            assertThat(server.session().unlock("a", key).get("unlocked").getAsBoolean())
                    .isTrue();
            assertThat(server.tryByText("a")).isEqualTo("ok");
        }
    }

    @Test
    void administratorsSeeWhoHolds() {
        try (RestServer server = new RestServer()) {
            server.session().lock("a");
            LockView lock = server.lock("a").orElseThrow();
            assertThat(lock.holders().get(0).label()).isEqualTo("LDLM REST client at 127.0.0.1");
        }
    }

    @Test
    void oneLockSpaceWithTheTextFront() {
        try (RestServer server = new RestServer()) {
            RestClient client = server.session();
            String key = client.lock("es");
            assertThat(server.tryByText("es")).isEqualTo("not-granted");
            client.unlock("es", key);
            assertThat(server.tryByText("es")).isEqualTo("ok");
        }
    }

    @Test
    @Tag("full")
    void aThousandSessionsHoldAThousandLocks() {
        try (RestServer server = new RestServer()) {
            List<RestClient> clients = new ArrayList<>();
            Set<String> ids = new HashSet<>();
            for (int i = 0; i < 1_000; i++) {
                RestClient client = server.session();
                clients.add(client);
                ids.add(client.cookie());
                client.lock("n" + i);
            }
            assertThat(ids).hasSize(1_000);
            for (int i = 0; i < 1_000; i += 100) {
                assertThat(server.tryByText("n" + i)).isEqualTo("not-granted");
            }
            for (RestClient client : clients) {
                assertThat(client.send("DELETE", "/session", "").statusCode()).isEqualTo(200);
            }
            for (int i = 0; i < 1_000; i += 100) {
                assertThat(server.tryByText("n" + i)).isEqualTo("ok");
            }
        }
    }
}
