package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestCluster;
import io.claviger.kv.Entry;
import io.claviger.kv.RecordChange;
import io.claviger.kv.Value;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("full")
@Timeout(300)
class WatchFailoverE2eTest {
    private static final int WRITES = 200;

    @Test
    void W3_noChangeIsMissingOrRepeatedWhenTheLeaderIsKilled(@TempDir Path folder) throws Exception {
        try (TestCluster cluster = TestCluster.of(3, folder);
                Program leader = ClusterCommands.serve(cluster, "a", cluster.directory("a"))) {
            cluster.start("b", "c");
            ClusterCommands.makeLeader(cluster, "a");
            String uri = cluster.url() + "&session-ttl=5m";
            try (LockClient watcher = LockClient.connect(uri);
                    LockClient writer = LockClient.connect(uri)) {
                BlockingQueue<RecordChange> seen = new LinkedBlockingQueue<>();
                watcher.keyValues().watch("key", seen::add);
                assertThat(seen.take()).isEqualTo(new RecordChange.Snapshot(List.of()));

                List<CompletableFuture<Entry>> writes = new ArrayList<>();
                for (int i = 0; i < WRITES; i++) {
                    writes.add(writer.keyValues().putAsync("key", Value.bytes(new byte[] {(byte) i})));
                    if (i == WRITES / 2) {
                        leader.signal("KILL");
                    }
                    Thread.sleep(10);
                }
                for (CompletableFuture<Entry> write : writes) {
                    assertThat(seen.take()).isEqualTo(new RecordChange.Put(write.get()));
                }
            }
        }
    }
}
