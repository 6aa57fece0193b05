package io.claviger.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.server.ServerConfig;
import java.util.List;
import org.junit.jupiter.api.Test;

class CloseOnUnreadBodyHandlerTest {
    /** Refusals of each API, and answers that need no body. */
    private static final List<String> CALLS = List.of(
            "POST /v1/lock", "POST /session", "POST /api/v1/none", "PATCH /api/v1/requests/a", "GET /openapi.json");

    @Test
    void anAnswerSaysWhetherItsConnectionTakesAnotherCall() {
        try (RestServer server = RestServer.withConsole(ServerConfig.builder());
                RawHttp kept = server.raw()) {
            for (String call : CALLS) {
                String head = call + " HTTP/1.1\r\nHost: localhost\r\n";
                for (String late : List.of("Content-Length: 2\r\n\r\n{", "Transfer-Encoding: chunked\r\n\r\n")) {
                    try (RawHttp client = server.raw()) {
                        assertThat(client.send(head + late).reply().head())
                                .as(call)
                                .containsOnlyOnce("Connection: close");
                    }
                }
                assertThat(kept.send(head + "Content-Length: 2\r\n\r\n{}")
                                .reply()
                                .head())
                        .as(call)
                        .doesNotContain("Connection: close");
            }
        }
    }
}
