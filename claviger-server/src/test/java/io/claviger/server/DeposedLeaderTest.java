package io.claviger.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.LockMachine;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.sequencer.LeaderlessSequencer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("full")
class DeposedLeaderTest {
    /** For a moment, the listeners of a deposed leader are open while its sequencer refuses everything. */
    @Test
    void aCallThatTheEngineRefusesGets503() throws Exception {

        try (TestServer server = TestServer.builder()
                .withoutText()
                .http()
                .sequencer(loop -> new LeaderlessSequencer(() -> "deposed"))
                .start()) {
            HttpClient client = HttpClient.newHttpClient();
            for (String path : List.of("/metrics", "/health/ready", "/api/v1/locks", "/api/v1/record?key=k")) {
                URI uri = server.httpUri().resolve(path);
                assertThat(client.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.discarding())
                                .statusCode())
                        .as(path)
                        .isEqualTo(503);
            }
        }
    }

    @Test
    void L21_aCallThatStillWaitsWhenTheListenersCloseGets503() throws Exception {

        Semaphore queries = new Semaphore(0);
        Map<String, CompletableFuture<HttpResponse<String>>> calls = new TreeMap<>();
        HttpClient client = HttpClient.newHttpClient();
        try (TestServer server = TestServer.builder()
                .withoutText()
                .http()
                .sequencer(loop -> new ForwardingSequencer(new LeaderlessSequencer(() -> "deposed")) {
                    @Override
                    public <T> CompletionStage<T> query(Function<LockMachine, T> question) {
                        queries.release();
                        return new CompletableFuture<>();
                    }
                })
                .start()) {
            for (String call : List.of(
                    "GET /metrics",
                    "GET /health/ready",
                    "GET /health/serving",
                    "GET /api/v1/locks",
                    "GET /api/v1/lock?name=a",
                    "GET /api/v1/records",
                    "GET /api/v1/record?key=k",
                    "GET /api/v1/changes?of=records&prefix=k",
                    "GET /api/v1/requests/" + "1".repeat(32),
                    "POST /api/v1/requests/" + "2".repeat(32) + "/renew",
                    "DELETE /api/v1/requests/" + "3".repeat(32))) {
                String[] parts = call.split(" ", 2);
                HttpRequest request = HttpRequest.newBuilder(server.httpUri().resolve(parts[1]))
                        .method(parts[0], HttpRequest.BodyPublishers.noBody())
                        .build();
                queries.drainPermits();
                CompletableFuture<HttpResponse<String>> response =
                        client.sendAsync(request, HttpResponse.BodyHandlers.ofString());
                calls.put(call, response.whenComplete((early, failure) -> queries.release()));
                queries.acquire();
            }
        }
        calls.forEach((call, response) -> assertThat(response.join().statusCode())
                .as("%s: %s", call, response.join().body())
                .isEqualTo(503));
    }
}
