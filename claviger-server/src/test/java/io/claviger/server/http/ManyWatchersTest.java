package io.claviger.server.http;

import static io.claviger.fixtures.server.Identities.identity;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.WatchSelection;
import io.claviger.engine.WatchedChange;
import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.server.Identities;
import io.claviger.fixtures.server.TestConnection;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.gate.Commands;
import io.claviger.server.limits.MemoryPlan;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("full")
class ManyWatchersTest {
    private static final int VALUES = 9;
    private static final int CLIENTS = 12;

    private TestServer server;
    private TestConnection ops;

    @BeforeEach
    void start(@TempDir Path directory) {
        server = TestServer.builder()
                .http()
                .memory(new MemoryPlan(128L << 20))
                .identities(directory, identity("ops", "*=admin"))
                .start();
        ops = server.open("ops");
    }

    @AfterEach
    void stop() {
        ops.close();
        server.close();
    }

    private static <T> CompletableFuture<T> inThread(Supplier<T> task) {
        return CompletableFuture.supplyAsync(task, run -> new Thread(run).start());
    }

    private JsonObject get(String query) {
        HttpResponse<String> response = RouteRow.client(server, "ops").send("GET", "/api/v1/changes?" + query, "");
        if (response.statusCode() == 503) {
            return get(query);
        }
        assertThat(response.statusCode()).as(query).isEqualTo(200);
        return RestClient.json(response);
    }

    private static List<WatchedChange> snapshot(TestConnection client, boolean ofLocks, String prefix) {
        client.send(new Request.Watch(1, new WatchSelection(ofLocks, prefix, true), 0, 0));
        return ((Response.Changes) client.next()).batch().changes();
    }

    @Test
    void W7_snapshotsThatExceedTheMemoryTogetherAllArrive() {
        IntStream.range(0, VALUES)
                .forEach(i -> ops.apply(Commands.put("a/" + i, "x".repeat(EngineLimits.MAX_VALUE_BYTES))));
        List<CompletableFuture<Integer>> sizes = IntStream.range(0, 2 * CLIENTS)
                .mapToObj(i -> inThread(() -> {
                    if (i % 2 == 0) {
                        return get("of=records&prefix=a/")
                                .getAsJsonArray("snapshot")
                                .size();
                    }
                    try (TestConnection client = server.open("ops")) {
                        return snapshot(client, false, "a/").size();
                    }
                }))
                .toList();
        assertThat(sizes).map(CompletableFuture::join).containsOnly(VALUES);
    }

    @Test
    void W7_prefixesOfLocksHaveNoLimitOfTheirOwn_andASharedSnapshotIsNeverOutdated() {
        IntStream.range(0, 200)
                .forEach(id -> ops.send(new Request.Watch(id, new WatchSelection(true, "p" + id % 100, true), 0, 0)));
        assertThat(IntStream.range(0, 200).mapToObj(id -> ops.next())).hasOnlyElementsOfType(Response.Changes.class);
        for (int holders = 1; holders <= 3; holders++) {
            ops.apply(Commands.acquire("members/" + holders));
            assertThat(get("of=locks&prefix=members/").getAsJsonArray("snapshot"))
                    .hasSize(holders);
            assertThat(get("of=locks&prefix=members/").getAsJsonArray("snapshot"))
                    .hasSize(holders);
        }
    }

    /** A poll that kept its place would answer only after the timeout of the socket. */
    @Test
    void W7_aPollEndsWhenItsClientLeaves_andItsConnectionServesFurtherCallsOtherwise() throws IOException {
        String position = get("of=records&name=a").get("position").getAsString();
        String call = "GET /api/v1/changes?of=records&name=a&after=" + position + "&wait=%s HTTP/1.0\r\n"
                + "Authorization: Bearer " + Identities.password("ops") + "\r\nPrefer: return=minimal\r\n\r\n";
        try (RawSocket client = new RawSocket(server.http())) {
            client.socket().setSoTimeout(25_000);
            client.send(call.formatted(30));
            client.halfClose();
            assertThat(client.response().status()).isEqualTo(200);
        }
        RestClient kept = RouteRow.client(server, "ops");
        for (int i = 0; i < 3; i++) {
            assertThat(kept.send("GET", "/api/v1/changes?of=records&name=a&wait=0.01&after=" + position, "")
                            .body())
                    .contains("\"changes\":[]");
        }
        ops.apply(Commands.put("a", "text"));
        try (RawSocket client = new RawSocket(server.http())) {
            client.send(call.formatted(0));
            assertThat(client.rest()).contains("\"value_base64\":\"dGV4dA==\"").doesNotContain("\"value\"");
        }
    }
}
