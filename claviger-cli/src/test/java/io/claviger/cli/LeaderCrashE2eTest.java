package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestCluster;
import io.claviger.kv.Entry;
import io.claviger.kv.Value;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kills the leader of three nodes. It has no tag {@code full}, so that every build runs a cluster. */
class LeaderCrashE2eTest {
    @Test
    void S12_locksRecordsAndTokensSurviveTheKillOfTheLeader(@TempDir Path folder) throws Exception {
        try (TestCluster cluster = TestCluster.of(3, folder);
                Program leader = ClusterCommands.serve(cluster, "a", cluster.directory("a"))) {
            cluster.start("b", "c");
            ClusterCommands.makeLeader(cluster, "a");
            String uri = cluster.url() + "&session-ttl=5m";
            try (LockClient holder = LockClient.connect(uri);
                    LockClient other = LockClient.connect(uri)) {
                Lease lease = holder.lock("migrate").acquire();
                Entry written = holder.keyValues().put("release", Value.text("7"));

                assertThat(leader.signal("KILL").status()).isEqualTo(137);

                assertThat(other.keyValues().get("release")).contains(written);
                assertThat(other.lock("migrate").tryAcquire()).isEmpty();
                lease.renew();
                lease.release();
                try (Lease next = other.lock("migrate").acquire()) {
                    assertThat(next.token().value()).isGreaterThan(lease.token().value());
                }
            }
        }
    }
}
