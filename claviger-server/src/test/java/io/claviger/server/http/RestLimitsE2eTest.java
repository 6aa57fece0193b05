package io.claviger.server.http;

import static io.claviger.fixtures.Await.await;
import static io.claviger.server.text.TextClients.tryByText;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.http.route.HttpLimits;
import io.claviger.wire.Response;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the limits of the HTTP front with clients that exceed them. */
class RestLimitsE2eTest {
    private static final String TOO_LARGE =
            "{\"code\":3, \"message\":\"the body is longer than 524288 bytes, the most allowed\", \"details\":[]}";

    @SuppressWarnings("NullAway.Init") // Set before each test.
    private TestServer server;

    @BeforeEach
    void start() {
        server = TestServer.builder()
                .allPorts()
                .withoutConsole()
                .maxConnections(50)
                .start();
    }

    private static int httpConnections(TestServer server) {
        return server.admin().status().ports().stream()
                .filter(port -> port.protocol().equals("HTTP"))
                .mapToInt(Response.ListeningPort::connections)
                .sum();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private static String filled(int length) {
        return "{\"x\":\"" + "x".repeat(length - 8) + "\"}";
    }

    @Test
    void aBodyHasALimit() {
        RestClient client = RestClient.session(server);
        assertThat(client.post("/v1/unlock", filled(HttpLimits.MAX_BODY_BYTES)).statusCode())
                .isEqualTo(200);
        HttpResponse<String> response = client.post("/v1/unlock", filled(HttpLimits.MAX_BODY_BYTES + 1));
        assertThat(response.statusCode()).isEqualTo(413);
        assertThat(response.body()).isEqualTo(TOO_LARGE);
        assertThat(response.headers().firstValue("set-cookie")).isPresent();
        assertThat(client.lock("after")).isNotEmpty();
    }

    @Test
    void aBodyWithoutALengthHasTheSame() throws Exception {
        RestClient client = RestClient.session(server);
        byte[] body = filled(HttpLimits.MAX_BODY_BYTES + 1).getBytes(StandardCharsets.UTF_8);
        HttpResponse<String> response = client.send(client.request("POST", "/v1/lock", "")
                .POST(BodyPublishers.ofInputStream(() -> new java.io.ByteArrayInputStream(body)))
                .build());
        assertThat(response.statusCode()).isEqualTo(413);
        assertThat(response.body()).isEqualTo(TOO_LARGE);
    }

    @Test
    void aBodyInPiecesIsRead() {
        RestClient client = RestClient.session(server);
        try (RawSocket raw = new RawSocket(server.http())) {
            raw.send("POST /v1/lock HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\nCookie: "
                    + client.cookie() + "\r\n\r\n");
            raw.send("7\r\n{\"name\"\r\n");
            raw.send("5\r\n:\"in \r\n");
            raw.send("8\r\npieces\"}\r\n0\r\n\r\n");
            assertThat(raw.response().body()).contains("\"locked\":true", "\"in pieces\"");
        }
    }

    @Test
    void headersHaveALimit() {
        try (RawSocket raw = new RawSocket(server.http())) {
            raw.send("GET /openapi.json HTTP/1.1\r\nHost: localhost\r\nX: " + "x".repeat(17_000) + "\r\n\r\n");
            RawSocket.HttpResponse reply = raw.response();
            assertThat(reply.status()).isEqualTo(431);
            assertThat(reply.body())
                    .isEqualTo("{\"code\":3, \"message\":\"Request Header Fields Too Large\", \"details\":[]}");
        }
    }

    @Test
    void theNumberOfHeadersHasALimit_inEachRequest() {
        String most = "POST /session HTTP/1.1\r\nHost: localhost\r\n" + "X: x\r\n".repeat(HttpLimits.MAX_HEADERS - 1);
        try (RawSocket raw = new RawSocket(server.http())) {
            assertThat(raw.send(most + "\r\n").response().status()).isEqualTo(201);
            assertThat(raw.send(most + "\r\n").response().status()).isEqualTo(201);
            assertThat(raw.send(most + "X: x\r\n\r\n").response().status()).isEqualTo(431);
        }
    }

    @Test
    void whatIsNoHttpIsToldSoWithoutOurInside() {
        try (RawSocket raw = new RawSocket(server.http())) {
            raw.send("lock,name:a\r\n\r\n");
            RawSocket.HttpResponse reply = raw.response();
            assertThat(reply.status()).isEqualTo(400);
            assertThat(reply.body()).isEqualTo("{\"code\":3, \"message\":\"Bad Request\", \"details\":[]}");
            assertThat(reply.head()).doesNotContainIgnoringCase("jetty").doesNotContain("Server:");
            assertThat(raw.isEnd()).isTrue();
        }
    }

    @Test
    void connectionsHaveALimit() {
        List<RawSocket> open = new ArrayList<>();
        // The administrator's connection, which counts the others, needs a place too.
        for (int i = httpConnections(server) + 1; i < 50; i++) {
            RawSocket raw = new RawSocket(server.http()).send("GET /openapi.json HTTP/1.1\r\nHost: localhost\r\n\r\n");
            open.add(raw);
            // Jetty counts a connection before it has a slot. Only the response shows that it has one.
            assertThat(raw.response().status()).isEqualTo(200);
        }
        assertThat(httpConnections(server)).isEqualTo(49);
        try (RawSocket tooMany = new RawSocket(server.http())) {
            RawSocket.HttpResponse refusal = tooMany.post("/session", "", "").response();
            assertThat(refusal.status()).isEqualTo(503);
            assertThat(refusal.body()).contains("too many connections");
            assertThat(tooMany.isEnd()).isTrue();
        }
        open.forEach(RawSocket::close);
        await("no connection").until(() -> httpConnections(server) == 0);
        assertThat(RestClient.session(server).lock("again")).isNotEmpty();
    }

    @Test
    void slowSendersHinderNobody() {
        RestClient client = RestClient.session(server);
        List<RawSocket> slow = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            String begin = "POST /v1/lock HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100\r\nCookie: "
                    + client.cookie() + "\r\n";
            slow.add(new RawSocket(server.http()).send(i % 2 == 0 ? begin : begin + "\r\n{\"na"));
        }
        assertThat(client.lock("past the slow")).isNotEmpty();
        slow.forEach(RawSocket::close);
        // The session must not count as used by the closed connections.
        await("the slow ones to be gone").until(() -> httpConnections(server) <= 2);
        assertThat(client.send("DELETE", "/session", "").statusCode()).isEqualTo(200);
    }

    @Test
    void aBodyThatBreaksOffIsNoRequest() {
        RestClient client = RestClient.session(server);
        try (RawSocket raw = new RawSocket(server.http())) {
            raw.send("POST /v1/lock HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100\r\nCookie: " + client.cookie()
                            + "\r\n\r\n{\"name\":\"broken\"}")
                    .halfClose();
            assertThat(raw.response().status()).isEqualTo(400);
        }
        assertThat(tryByText(server, "broken")).isEqualTo("ok");
    }

    @Test
    void atTheConnectionLimitAServerIsLiveAndServing_butNotReady() {
        try (TestServer full = TestServer.builder().allPorts().maxConnections(1).start()) {
            // The administrator's connection takes the only place.
            assertThat(httpConnections(full)).isZero();
            assertThat(new RestClient(full.httpUri())
                            .send("GET", "/health/live", "")
                            .statusCode())
                    .isEqualTo(200);
            assertThat(new RestClient(full.httpUri())
                            .send("GET", "/health/serving", "")
                            .statusCode())
                    .isEqualTo(200);
            HttpResponse<String> ready = new RestClient(full.httpUri()).send("GET", "/health/ready", "");
            assertThat(ready.statusCode()).isEqualTo(503);
            assertThat(ready.body()).contains("too many connections");
        }
    }
}
