package io.claviger.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.server.sequencer.OutageSequencer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("full")
class DeposedLeaderTest {
    /** For a moment, the listeners of a deposed leader are open while its sequencer refuses everything. */
    @Test
    void aCallThatTheEngineRefusesGets503() throws Exception {
        ServerConfig config = ServerConfig.builder()
                .textPort(ServerConfig.OFF)
                .grpcPort(ServerConfig.OFF)
                .httpPort(0)
                .build();
        try (ClavigerServer server = ClavigerServer.start(config, loop -> new OutageSequencer(() -> "deposed"))) {
            HttpClient client = HttpClient.newHttpClient();
            for (String path : List.of("/metrics", "/health/ready", "/api/v1/locks", "/api/v1/record?key=k")) {
                URI uri = URI.create("http://" + server.fronts().get(0).text() + path);
                assertThat(client.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.discarding())
                                .statusCode())
                        .as(path)
                        .isEqualTo(503);
            }
        }
    }
}
