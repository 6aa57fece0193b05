package io.claviger.server.http;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.security.Security;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the password, and the refusal of web pages from other origins. */
class RestSecurityE2eTest {
    private static final String PASSWORD = "with:colons: \u00e9";

    private static TestServer guarded() {
        return TestServer.builder()
                .http()
                .withoutConsole()
                .security(Security.builder().password(PASSWORD).build())
                .start();
    }

    private static String basic(String pair) {
        return "Basic " + Base64.getEncoder().encodeToString(pair.getBytes(StandardCharsets.UTF_8));
    }

    private static void assertUnauthorised(HttpResponse<String> response) {
        assertThat(response.statusCode()).isEqualTo(401);
        assertThat(response.body()).isEmpty();
        assertThat(response.headers().firstValue("www-authenticate")).hasValue("Basic realm=\"Restricted\"");
        assertThat(response.headers().firstValue("content-type")).isEmpty();
        assertThat(response.headers().allValues("set-cookie")).isEmpty();
    }

    @Test
    void anyUserWithThePasswordIsServed() {
        try (TestServer server = guarded()) {
            for (String user : List.of("", "anybody", "b\u00fcrger")) {
                RestClient client = new RestClient(server.httpUri()).authorization(basic(user + ":" + PASSWORD));
                client.open();
                assertThat(client.lock("of-" + user)).isNotEmpty();
                client.authorization(basic(user + ":" + PASSWORD).replace("Basic", "bASIC"));
                assertThat(client.send("DELETE", "/session", "").statusCode()).isEqualTo(200);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"POST,/session", "DELETE,/session", "POST,/v1/lock", "GET,/openapi.json", "GET,/nowhere", "PUT,/session"
    })
    void everyRequestNeedsThePassword(String method, String path) {
        try (TestServer server = guarded()) {
            assertUnauthorised(new RestClient(server.httpUri()).send(method, path, ""));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Basic",
                "Basic ",
                "Basic !!!!",
                "Basic " + "YWJj",
                "Bearer with:colons",
                "with:colons",
                "Digest x=y"
            })
    void whatIsNoBasicPasswordIsNone(String header) {
        try (TestServer server = guarded()) {
            assertUnauthorised(
                    new RestClient(server.httpUri()).authorization(header).post("/session", ""));
        }
    }

    @Test
    void theSessionDoesNotReplaceThePassword() {
        try (TestServer server = guarded()) {
            RestClient client = new RestClient(server.httpUri()).authorization(basic("u:" + PASSWORD));
            client.open();
            assertUnauthorised(client.authorization("").post("/v1/lock", "{\"name\":\"a\"}"));
            assertUnauthorised(client.authorization(basic("u:wrong")).post("/v1/lock", "{\"name\":\"a\"}"));
            assertThat(server.admin(PASSWORD).lock("a")).isEmpty();
        }
    }

    @Test
    void whoGuessesWaitsAndWhoHasProvedItDoesNot() {
        try (TestServer server = guarded();
                RawSocket proven = new RawSocket(server.http());
                RawSocket guessing = new RawSocket(server.http())) {
            String right = "\r\nHost: localhost\r\nAuthorization: " + basic("u:" + PASSWORD) + "\r\n\r\n";
            String wrong = "\r\nHost: localhost\r\nAuthorization: " + basic("u:guess") + "\r\n\r\n";
            assertThat(proven.send("POST /session HTTP/1.1" + right).response().status())
                    .isEqualTo(201);
            long begin = System.nanoTime();
            for (int i = 0; i < 3; i++) {
                assertThat(guessing.send("POST /session HTTP/1.1" + wrong)
                                .response()
                                .status())
                        .isEqualTo(401);
            }
            // The first wrong password is answered at once, the next ones after 100 ms and 200 ms.
            assertThat(System.nanoTime() - begin).isGreaterThan(300_000_000L);
            guessing.send("POST /session HTTP/1.1" + right);
            // This answer comes long before the delayed answer to the guessing client, which takes 400 ms.
            assertThat(proven.send("GET /nowhere HTTP/1.1" + right).response().status())
                    .isEqualTo(401);
            assertThat(guessing.response().status()).isEqualTo(201);
            assertThat(System.nanoTime() - begin).isGreaterThan(700_000_000L);
        }
    }

    @Test
    @Tag("full") // waits for the delay of wrong passwords
    void attemptsThatAreTooManyAreNotLookedAt() {
        try (TestServer server = guarded()) {
            String wrong =
                    "POST /session HTTP/1.1\r\nHost: localhost\r\nAuthorization: " + basic("u:guess") + "\r\n\r\n";
            try (RawSocket first = new RawSocket(server.http())) {
                for (int i = 0; i < 6; i++) {
                    assertThat(first.send(wrong).response().status()).isEqualTo(401);
                }
            }
            // The server counts the attempts of each delay, and on a busy machine a crowd can spread over two of them.
            await("an attempt is refused")
                    .until(() -> statusesOfCrowd(server, wrong).equals(Set.of(401, 429)));
        }
    }

    private static Set<Integer> statusesOfCrowd(TestServer server, String request) {
        List<RawSocket> crowd =
                Stream.generate(() -> new RawSocket(server.http())).limit(130).toList();
        try {
            crowd.forEach(client -> client.send(request));
            return crowd.stream().map(client -> client.response().status()).collect(Collectors.toSet());
        } finally {
            crowd.forEach(RawSocket::close);
        }
    }

    private static int statusOf(TestServer server, String requestLine, String host, String origin) {
        try (RawSocket raw = new RawSocket(server.http())) {
            String originLine = origin.isEmpty() ? "" : "Origin: " + origin + "\r\n";
            return raw.send(requestLine + " HTTP/1.1\r\nHost: " + host + "\r\n" + originLine
                            + "Content-Length: 0\r\n\r\n")
                    .response()
                    .status();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "localhost:3145,http://evil.example",
        "localhost:3145,http://localhost:8080",
        "localhost:3145,http://localhost",
        "localhost:3145,null",
        "localhost:3145,''''",
        "localhost:3145,http://localhost:3145.evil.example",
        // An attacker can let such a name point to this machine.
        "evil.example:3145,http://evil.example:3145",
        "localhost.evil.example,http://localhost.evil.example",
        "127.0.0.1.evil.example,http://127.0.0.1.evil.example"
    })
    void pagesOfOtherOriginsAreRefused(String host, String origin) {
        try (TestServer server = TestServer.builder().http().withoutConsole().start()) {
            assertThat(statusOf(server, "POST /session", host, origin)).isEqualTo(403);
            assertThat(statusOf(server, "DELETE /session", host, origin)).isEqualTo(403);
            assertThat(statusOf(server, "POST /v1/lock", host, origin)).isEqualTo(403);
            assertThat(statusOf(server, "GET /openapi.json", host, origin)).isEqualTo(200);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "localhost:3145,http://localhost:3145",
        "LOCALHOST:3145,http://localhost:3145",
        "localhost,http://localhost:80",
        "127.0.0.1:3145,http://127.0.0.1:3145",
        "[::1]:3145,http://[::1]:3145",
        "app.localhost,https://app.localhost",
        "evil.example:3145,''",
        "locks,''"
    })
    void ourOwnPagesAndProgramsAreServed(String host, String origin) {
        try (TestServer server = TestServer.builder().http().withoutConsole().start()) {
            assertThat(statusOf(server, "POST /session", host, origin)).isEqualTo(201);
        }
    }

    @Test
    void withAPasswordAnyNameWillDo() {
        try (TestServer server = guarded()) {
            assertThat(statusOf(server, "POST /session", "locks.example", "http://locks.example"))
                    .isEqualTo(401);
            assertThat(statusOf(server, "POST /session", "locks.example", "http://evil.example"))
                    .isEqualTo(403);
        }
    }
}
