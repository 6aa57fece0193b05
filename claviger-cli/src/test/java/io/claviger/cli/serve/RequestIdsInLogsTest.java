package io.claviger.cli.serve;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.server.TestServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** The id of an HTTP request can release its lock, so no log may show it. */
class RequestIdsInLogsTest {
    private static final String ID = "the-secret-id-of-a-request";
    private static final String PATH = "/api/v1/requests/" + ID;

    private final PrintStream before = System.err;
    private final ByteArrayOutputStream log = new ByteArrayOutputStream();

    @BeforeEach
    void collect() {
        System.setErr(new PrintStream(log, true, UTF_8));
    }

    @AfterEach
    void logAsBefore() {
        System.setErr(before);
        ServerLogging.usePlainForm(Level.WARN);
    }

    @Test
    void aWarningOfALibraryLosesTheId() {
        ServerLogging.useJson(Level.WARN);
        LoggerFactory.getLogger("org.eclipse.jetty").warn("failed: {}/renew", PATH, new IOException(PATH));
        assertThat(log.toString(UTF_8))
                .contains("failed: /api/v1/requests/ID/renew")
                .doesNotContain(ID);
    }

    @Test
    @Tag("full")
    void neitherGoodNorBadCallsAreLoggedWithTheirId() throws Exception {
        ServerLogging.usePlainForm(Level.DEBUG);

        try (TestServer server = TestServer.builder()
                .withoutText()
                .http()
                .config(config -> config.console(true))
                .start()) {
            int port = server.http().getPort();
            String length = "Content-Length: 12\r\n";
            assertThat(status(port, "PUT " + PATH, length, "{\"name\":\"a\"}")).isEqualTo(200);
            assertThat(status(port, "PUT " + PATH, length, "{\"name\":\"b\"}")).isEqualTo(409);
            assertThat(status(port, "PUT " + PATH, length, "{\"nome\":\"a\"}")).isEqualTo(400);
            assertThat(status(port, "POST " + PATH + "/renew", "", "")).isEqualTo(200);
            assertThat(status(port, "POST " + PATH, "", "")).isEqualTo(405);
            assertThat(status(port, "GET " + PATH + "/other", "", "")).isEqualTo(404);
            assertThat(status(port, "GET " + PATH + "%zz", "", "")).isEqualTo(400);
            assertThat(status(port, "GET " + PATH, "Host: again\r\n", "")).isEqualTo(400);
            assertThat(status(port, "DELETE " + PATH, "Origin: http://example.org\r\n", ""))
                    .isEqualTo(403);
            assertThat(status(port, "DELETE " + PATH, "", "")).isEqualTo(204);
        }
        assertThat(log.toString(UTF_8)).contains("io.claviger").doesNotContain(ID);
    }

    private static int status(int port, String call, String headers, String body) {
        try (RawSocket socket = new RawSocket(port)) {
            String request = call + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n" + headers + "\r\n" + body;
            return socket.send(request).response().status();
        }
    }
}
