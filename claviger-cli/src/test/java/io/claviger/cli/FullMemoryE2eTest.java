package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.fixtures.Program;
import io.claviger.kv.Value;
import io.claviger.server.limits.MemoryPlan;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fills the parts of the memory plan at once, on a durable server whose JVM ends if it runs out of heap. */
@Tag("full")
class FullMemoryE2eTest {
    private static final int HEAP_MIB = Integer.getInteger("claviger.heap-mib", 96);

    private static final String TEXT_PORT = "text 127\\.0\\.0\\.1:(\\d+)";

    @Test
    void recordsFromALargerHeapCanBeDeleted_orTheServerNamesTheHeapThatTheyNeed(@TempDir Path data) throws Exception {
        try (Program server = serve(data, 192).awaitOut("ready");
                LockClient client = LockClient.connect("claviger://127.0.0.1:" + server.port(TEXT_PORT))) {
            IntStream.range(0, 180).forEach(key -> client.keyValues().put("k" + key, Value.text("x".repeat(200_000))));
        }
        Program.Result refused = serve(data, 40).await();
        assertThat(refused.status()).isOne();
        assertThat(refused.err()).containsPattern("does not fit into a heap of 40 MiB.* CLAVIGER_JAVA_OPTS=-Xmx\\d+m");

        try (Program server = serve(data, 96).awaitOut("ready");
                LockClient client = LockClient.connect("claviger://127.0.0.1:" + server.port(TEXT_PORT))) {
            client.lock("job").acquire().release();
            assertThat(client.keyValues().delete("k0")).isTrue();
        }
    }

    @Test
    void aServerWithAllLimitsReachedServesItsHolders(@TempDir Path data) throws Exception {
        try (Program server = serve(data, HEAP_MIB).awaitOut("ready")) {
            try {
                fillAndServe(server);
            } catch (IOException | RuntimeException failed) {
                throw new AssertionError("the server ended with " + server.terminate(), failed);
            }
            assertThat(server.terminate().status()).isZero();
        }
    }

    private static Program serve(Path data, int heapMib) {
        List<String> command = List.of(
                Path.of(System.getProperty("claviger.distribution"), "bin", "claviger")
                        .toString(),
                "serve",
                "--text-port=0",
                "--grpc-port=off",
                "--http-port=0",
                "--ipc-socket=off",
                "--data-dir=" + data);
        Map<String, String> environment = Map.of(
                "CLAVIGER_JAVA_OPTS", "-XX:TieredStopAtLevel=1 -Xmx" + heapMib + "m", "CLAVIGER_VOLATILE", "false");
        return CliPrograms.start(environment, command);
    }

    private static void fillAndServe(Program server) throws Exception {
        int textPort = server.port(TEXT_PORT);
        try (LockClient client =
                        LockClient.connect("claviger://127.0.0.1:" + textPort + "?session-ttl=5m&connect-timeout=1m");
                MemoryFillers fillers = new MemoryFillers(
                        new MemoryPlan((long) HEAP_MIB << 20), textPort, server.port("http 127\\.0\\.0\\.1:(\\d+)"))) {
            Lease first = client.lock("kept").acquire();
            CompletableFuture<Lease> next = client.lock("kept").acquireAsync().toCompletableFuture();
            String request = "/api/v1/requests/" + UUID.randomUUID();
            assertThat(fillers.call("PUT " + request, "{\"name\":\"wanted\",\"ttl_seconds\":600}"))
                    .startsWith("200");

            fillers.history();
            fillers.endedRequests();
            assertThat(fillers.records()).contains("memory_full");
            assertThat(fillers.waitingCalls("wanted")).contains("too many calls are waiting");
            fillers.locksAndReplies();
            server.awaitErr("The memory for clients is full");
            fillers.connections();
            server.awaitErr("refused for lack of memory");
            fillers.backlogAndBodies();
            server.awaitErr("Unfinished requests and unread responses take more");

            assertThat(fillers.call("POST " + request + "/renew", "")).startsWith("200");
            assertThat(first.isValid()).isTrue();
            first.close();
            assertThat(next.get().isValid()).isTrue();
            assertThat(fillers.call("DELETE " + request, "")).startsWith("204");
        }
    }
}
