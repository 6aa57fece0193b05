package io.claviger.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.server.TestServer;
import java.util.List;
import org.junit.jupiter.api.Test;

class CloseOnUnreadBodyHandlerTest {
    /** Refusals of each API, and answers that need no body. */
    private static final List<String> CALLS = List.of(
            "POST /v1/lock", "POST /session", "POST /api/v1/none", "PATCH /api/v1/requests/a", "GET /openapi.json");

    @Test
    void anAnswerSaysWhetherItsConnectionTakesAnotherCall() {
        try (TestServer server = TestServer.builder().http().start();
                RawSocket kept = new RawSocket(server.http())) {
            for (String call : CALLS) {
                String head = call + " HTTP/1.1\r\nHost: localhost\r\n";
                for (String late : List.of("Content-Length: 2\r\n\r\n{", "Transfer-Encoding: chunked\r\n\r\n")) {
                    try (RawSocket client = new RawSocket(server.http())) {
                        assertThat(client.send(head + late).response().head())
                                .as(call)
                                .containsOnlyOnce("Connection: close");
                    }
                }
                assertThat(kept.send(head + "Content-Length: 2\r\n\r\n{}")
                                .response()
                                .head())
                        .as(call)
                        .doesNotContain("Connection: close");
            }
        }
    }
}
