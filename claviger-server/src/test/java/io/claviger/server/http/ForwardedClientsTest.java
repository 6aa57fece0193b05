package io.claviger.server.http;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.limits.ConnectionLimiter;
import io.claviger.server.security.Security;
import io.claviger.server.security.TrustedProxies;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToIntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Sends the headers of proxies. The tests of the Python package and of the console use real ones. */
class ForwardedClientsTest {
    private static final String FOR = "X-Forwarded-For";

    private static TestServer trusting(String proxies, Security.Builder security) {
        return TestServer.builder()
                .http()
                .security(security.trustedProxies(TrustedProxies.parse(proxies)).build())
                .start();
    }

    private static int status(RawSocket connection, String request, String... headers) {
        return connection
                .send(request + " HTTP/1.1\r\n" + String.join("\r\n", headers) + "\r\nContent-Length: 0\r\n\r\n")
                .response()
                .status();
    }

    @ParameterizedTest
    @CsvSource({"'', 127.0.0.1", "10.0.0.0/8, 127.0.0.1", "localhost, 192.0.2.7"})
    void H8_theHistoryHasTheAddressThatATrustedProxyNames(String proxies, String shown) {
        try (TestServer server = trusting(proxies, Security.builder().insecure(true))) {
            ApiClient api = new ApiClient(
                    server.httpUri(),
                    FOR,
                    "192.0.2.1, 192.0.2.7",
                    "Forwarded",
                    "for=192.0.2.2",
                    "X-Real-IP",
                    "192.0.2.3");
            String request = ApiClient.newRequest();
            long token = api.put(request, "{'name':'a'}").token();
            api.call("POST", "unlock?name=a&token=" + token, "");
            api.delete(request);
            await("the revocation").until(() -> api.get("events").http().body().contains("the console at "));
            assertThat(api.get("events").http().body()).contains("HTTP client at " + shown, "the console at " + shown);
        }
    }

    @Test
    @Tag("full")
    void H8_wrongPasswordsCountForTheirClient_alsoOnTheConnectionOfAnother() {
        try (TestServer server = trusting("localhost", Security.builder().password("right"));
                RawSocket shared = new RawSocket(server.http())) {
            ApiClient typo = new ApiClient(server.httpUri(), FOR, "192.0.2.1", "Authorization", "Bearer wrong");
            ToIntFunction<String> rightFrom = client -> status(
                    shared, "GET /api/v1/identity", "Host: a", "Authorization: Bearer right", FOR + ": " + client);
            for (int i = 0; i < 3; i++) {
                assertThat(typo.get("identity").status()).isEqualTo(401);
            }
            assertThat(rightFrom.applyAsInt("192.0.2.2")).isEqualTo(200);
            long sent = System.nanoTime();
            assertThat(rightFrom.applyAsInt("192.0.2.1")).isEqualTo(200);
            assertThat(Duration.ofNanos(System.nanoTime() - sent)).isGreaterThanOrEqualTo(Duration.ofMillis(400));
            ApiClient admin = new ApiClient(server.httpUri(), "Authorization", "Bearer right");
            assertThat(admin.get("events").http().body()).contains("192.0.2.1").doesNotContain("127.0.0.1");
        }
    }

    @Test
    void H8_theConnectionsOfAProxyCountForItsClients() {
        Security security = Security.builder()
                .trustedProxies(TrustedProxies.parse("localhost"))
                .build();
        List<RawSocket> open = new ArrayList<>();
        try (TestServer server = TestServer.builder()
                .http()
                .security(security)
                .maxConnections(100)
                .start()) {
            ToIntFunction<String> connect = client -> {
                open.add(0, new RawSocket(server.http()));
                return status(open.get(0), "GET /api/v1/identity", "Host: localhost", FOR + ": " + client);
            };
            for (int i = 0; i < ConnectionLimiter.MIN_SLOTS_PER_ADDRESS; i++) {
                assertThat(connect.applyAsInt("192.0.2.1")).isEqualTo(200);
            }
            assertThat(connect.applyAsInt("192.0.2.1")).isEqualTo(503);
            assertThat(connect.applyAsInt("192.0.2.2")).isEqualTo(200);
            open.forEach(RawSocket::close);
        }
    }

    @Test
    void H7_behindAProxyThatReplacesTheHost_onlyTheOwnPageChangesAnything() {
        String console = "X-Requested-With: claviger-console";
        String named = "Origin: http://locks.example";
        String local = "Origin: http://localhost:8080";
        String client = FOR + ": 192.0.2.7";
        try (TestServer server = trusting("localhost", Security.builder());
                RawSocket proxy = new RawSocket(server.http())) {
            ToIntFunction<List<String>> unlock = headers -> status(
                    proxy, "POST /api/v1/unlock?name=a&token=1", "Host: 127.0.0.1:1", String.join("\r\n", headers));
            assertThat(List.of(
                            List.of(local, console),
                            List.of(local, "Sec-Fetch-Site: same-origin"),
                            List.of(named, console, client)))
                    .allMatch(headers -> unlock.applyAsInt(headers) == 200);
            assertThat(List.of(
                            List.of(local),
                            List.of(local, console, "Sec-Fetch-Site: same-site"),
                            List.of(named, client),
                            List.of(named, console),
                            List.of(named, "Sec-Fetch-Site: same-origin")))
                    .allMatch(headers -> unlock.applyAsInt(headers) == 403);
            assertThat(status(proxy, "OPTIONS /api/v1/unlock", "Host: localhost", named, client))
                    .isEqualTo(403);
            assertThat(status(proxy, "GET /api/v1/locks", "Host: locks.example"))
                    .isEqualTo(403);
            assertThat(status(proxy, "GET /api/v1/locks", "Host: locks.example", client))
                    .isEqualTo(200);
        }
    }

    @ParameterizedTest
    @CsvSource({"X-Forwarded-For: 192.0.2.1", "Forwarded: for=192.0.2.1"})
    void H8_withoutAPasswordOnlyTheRoutesOfLdlmServeAProxy(String header) {
        try (TestServer server = trusting("", Security.builder());
                RawSocket proxy = new RawSocket(server.http())) {
            assertThat(status(proxy, "GET /api/v1/identity", "Host: localhost")).isEqualTo(200);
            assertThat(status(proxy, "GET /api/v1/identity", "Host: localhost", header))
                    .isEqualTo(403);
            assertThat(status(proxy, "GET /api/v1/records", "Host: localhost", header))
                    .isEqualTo(403);
            assertThat(status(proxy, "POST /session", "Host: localhost", header))
                    .isEqualTo(201);
        }
    }
}
