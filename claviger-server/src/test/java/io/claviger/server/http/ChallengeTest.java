package io.claviger.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.EngineLimits;
import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.security.Security;
import java.net.Authenticator;
import java.net.PasswordAuthentication;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Uses the JDK's client, which sends a password only after a challenge. */
class ChallengeTest {
    private static final String PASSWORD = "Schlüssel";

    @Test
    void H9_theChallengeFollowsTheWholeBody_unlessTheClientWaitsOrSendsTooMuch() {
        Security security = Security.builder().password(PASSWORD).build();
        String head = "PUT /api/v1/record?key=a HTTP/1.1\r\nHost: a\r\nContent-Length: ";
        try (TestServer server = TestServer.builder().http().security(security).start();
                RawSocket slow = new RawSocket(server.http())) {
            slow.send(head + "300001\r\n\r\nx");
            for (String withoutBody : List.of("5\r\nExpect: 100-continue", "9999999")) {
                try (RawSocket client = new RawSocket(server.http())) {
                    assertThat(client.send(head + withoutBody + "\r\n\r\n")
                                    .response()
                                    .status())
                            .isEqualTo(401);
                }
            }
            assertThat(slow.send("x".repeat(300_000)).response().head())
                    .contains("WWW-Authenticate")
                    .doesNotContain("Connection: close");
        }
    }

    @Test
    void H9_eachApiAsksForThePassword() throws Exception {
        Authenticator passwords = new Authenticator() {
            @Override
            protected PasswordAuthentication getPasswordAuthentication() {
                return new PasswordAuthentication("any", PASSWORD.toCharArray());
            }
        };
        String[][] calls = {
            {"PUT", "/api/v1/" + ApiClient.newRequest(), "{\"name\":\"a\"}"},
            {"PUT", "/api/v1/record?key=a", "x".repeat(EngineLimits.MAX_VALUE_BYTES)},
            {"GET", "/api/v1/locks", ""},
            {"GET", "/metrics", ""}
        };
        Security security = Security.builder().password(PASSWORD).build();
        try (TestServer server = TestServer.builder().http().security(security).start()) {
            for (String[] call : calls) {
                HttpClient fresh =
                        HttpClient.newBuilder().authenticator(passwords).build();
                HttpRequest request = HttpRequest.newBuilder(server.httpUri().resolve(call[1]))
                        .method(call[0], HttpRequest.BodyPublishers.ofString(call[2]))
                        .build();
                assertThat(fresh.send(request, HttpResponse.BodyHandlers.discarding())
                                .statusCode())
                        .as(call[1])
                        .isIn(200, 204);
            }
        }
    }
}
