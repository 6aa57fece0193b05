package io.claviger.server.http;

import static io.claviger.fixtures.Await.await;
import static io.claviger.server.text.TextClients.tryByText;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.LockView;
import io.claviger.fixtures.server.TestServer;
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
        try (TestServer server = TestServer.builder()
                .http()
                .withoutConsole()
                .ldlm(LdlmConfig.DEFAULT.withRestSessionIdle(IDLE))
                .start()) {
            RestClient client;
            long asked;
            HttpResponse<String> granted;
            do {
                // A pause of the machine may end a session before its first request.
                client = RestClient.session(server);
                asked = System.nanoTime();
                granted = client.post("/v1/lock", "{\"name\":\"a\"}");
            } while (granted.statusCode() == 401);
            assertThat(RestClient.json(granted).get("locked").getAsBoolean()).isTrue();
            await().until(() -> tryByText(server, "a").equals("ok"));
            assertThat(Duration.ofNanos(System.nanoTime() - asked)).isGreaterThanOrEqualTo(IDLE);
            HttpResponse<String> response = client.post("/v1/lock", "{\"name\":\"a\"}");
            assertThat(response.statusCode()).isEqualTo(401);
            assertThat(response.body()).contains("session cookie invalid or expired");
            assertThat(response.headers().allValues("set-cookie")).isEmpty();
        }
    }

    @Test
    void aSessionThatWasNeverUsedEndsAsWell() throws Exception {
        try (TestServer server = TestServer.builder()
                .http()
                .withoutConsole()
                .ldlm(LdlmConfig.DEFAULT.withRestSessionIdle(IDLE))
                .start()) {
            RestClient client = RestClient.session(server);
            // Wait without requests in between, since each request restarts the idle time.
            Thread.sleep(2 * IDLE.toMillis());
            assertThat(client.send("DELETE", "/session", "").statusCode()).isEqualTo(409);
        }
    }

    @Test
    @Tag("full")
    void everyRequestKeepsASessionAlsoOneThatFails() throws Exception {
        try (TestServer server = TestServer.builder()
                .http()
                .withoutConsole()
                .ldlm(LdlmConfig.DEFAULT.withRestSessionIdle(Duration.ofSeconds(3)))
                .start()) {
            RestClient client = RestClient.session(server);
            client.lock("a");
            String[] paths = {"/v1/lock", "/nowhere", "/session"};
            for (int i = 0; i < 6; i++) {
                Thread.sleep(1_000);
                client.send(i % 3 == 2 ? "GET" : "POST", paths[i % 3], "{");
            }
            assertThat(tryByText(server, "a")).isEqualTo("not-granted");
            await().until(() -> tryByText(server, "a").equals("ok"));
        }
    }

    @Test
    void locksOutliveTheirSessionIfTheServerKeepsThem() {
        LdlmConfig keeping = LdlmConfig.DEFAULT.withKeepOnDisconnect(true);
        try (TestServer server =
                TestServer.builder().http().withoutConsole().ldlm(keeping).start()) {
            RestClient client = RestClient.session(server);
            String key = client.lock("a");
            assertThat(client.send("DELETE", "/session", "").statusCode()).isEqualTo(200);
            assertThat(tryByText(server, "a")).isEqualTo("not-granted");
            assertThat(RestClient.session(server)
                            .unlock("a", key)
                            .get("unlocked")
                            .getAsBoolean())
                    .isTrue();
            assertThat(tryByText(server, "a")).isEqualTo("ok");
        }
    }

    @Test
    void administratorsSeeWhoHolds() {
        try (TestServer server = TestServer.builder().http().withoutConsole().start()) {
            RestClient.session(server).lock("a");
            LockView lock = server.lock("a").orElseThrow();
            assertThat(lock.holders().get(0).label()).isEqualTo("LDLM REST client at 127.0.0.1");
        }
    }

    @Test
    void oneLockSpaceWithTheTextFront() {
        try (TestServer server = TestServer.builder().http().withoutConsole().start()) {
            RestClient client = RestClient.session(server);
            String key = client.lock("es");
            assertThat(tryByText(server, "es")).isEqualTo("not-granted");
            client.unlock("es", key);
            assertThat(tryByText(server, "es")).isEqualTo("ok");
        }
    }

    @Test
    @Tag("full")
    void aThousandSessionsHoldAThousandLocks() {
        try (TestServer server = TestServer.builder().http().withoutConsole().start()) {
            List<RestClient> clients = new ArrayList<>();
            Set<String> ids = new HashSet<>();
            for (int i = 0; i < 1_000; i++) {
                RestClient client = RestClient.session(server);
                clients.add(client);
                ids.add(client.cookie());
                client.lock("n" + i);
            }
            assertThat(ids).hasSize(1_000);
            for (int i = 0; i < 1_000; i += 100) {
                assertThat(tryByText(server, "n" + i)).isEqualTo("not-granted");
            }
            for (RestClient client : clients) {
                assertThat(client.send("DELETE", "/session", "").statusCode()).isEqualTo(200);
            }
            for (int i = 0; i < 1_000; i += 100) {
                assertThat(tryByText(server, "n" + i)).isEqualTo("ok");
            }
        }
    }
}
