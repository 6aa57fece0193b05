package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.UnavailableException;
import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.server.TestCluster;
import io.claviger.fixtures.server.TestServer;
import io.claviger.kv.Entry;
import io.claviger.kv.Value;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs three nodes in this process, with their own ports, disks and logs. */
@Tag("full")
@Timeout(value = 150, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ClusterE2eTest {
    private static final List<String> NAMES = List.of("a", "b", "c");

    private final Path folder;
    private final TestCluster cluster;

    ClusterE2eTest(@TempDir Path folder) {
        this.folder = folder;
        cluster = TestCluster.of(NAMES.size(), folder);
    }

    private String uri() {
        return "claviger://" + cluster.servers() + "?connect-timeout=20s";
    }

    private LockClient connect() {
        return LockClient.connect(uri());
    }

    @AfterEach
    void end() {
        cluster.close();
    }

    @Test
    void S12_aLockSurvivesTheLossOfAnyNode() throws Exception {
        cluster.start();
        try (LockClient client = connect();
                Lease lease = client.lock("migrate").acquire()) {
            for (String name : NAMES) {
                cluster.stop(name);
                lease.renew();
                assertThat(client.lock("migrate").tryAcquire()).isEmpty();
                cluster.start(name);
            }
            assertThat(lease.isValid()).isTrue();
        }
    }

    @Test
    void anotherNodeGrantsSoonAfterTheLeaderWasStoppedInOrder() throws Exception {
        cluster.start();
        try (LockClient client = connect()) {
            client.lock("warm").acquire().release();
            // The first node has founded the cluster, and leads it.
            cluster.stop("a");
            long begin = System.nanoTime();
            client.lock("free").acquire().release();
            // A leader that crashes cannot pass its role on. "lab/crash failover" tests that, with the limit of L7.
            assertThat(Duration.ofNanos(System.nanoTime() - begin)).isLessThan(Duration.ofSeconds(10));
        }
    }

    @Test
    void S12_aLockSurvivesARestartOfAllNodes() throws Exception {
        cluster.start();
        try (LockClient client = connect();
                Lease lease = client.lock("migrate").acquire()) {
            cluster.stop();
            cluster.start();
            lease.renew();
            assertThat(client.lock("migrate").tryAcquire()).isEmpty();
        }
    }

    @Test
    void aSingleServerGrowsIntoACluster_andANodeIsReplaced() throws Exception {
        try (TestServer single = TestServer.builder()
                        .config(config -> config.textPort(cluster.textPort("b")))
                        .dataDirectory(folder.resolve("b"))
                        .start();
                LockClient client = connect()) {
            assertThat(single.server().fronts()).hasSize(1);
            client.keyValues().put("release", Value.text("7"));
        }
        cluster.start();
        try (LockClient client = connect();
                RemoteAdmin admin = RemoteConfig.parse(uri()).connectAdmin()) {
            assertThat(client.keyValues().get("release").map(Entry::value)).contains(Value.text("7"));
            cluster.stop("c");
            delete(folder.resolve("c"));
            cluster.start("c");
            assertThat(admin.letIn("c", "")).extracting(NodeDetails::name).containsExactlyInAnyOrder("a", "b", "c");
            assertThatThrownBy(() -> admin.letIn("d", "")).hasMessageContaining("there is no node 'd'");
            assertThatThrownBy(() -> admin.remove("c")).hasMessageContaining("needs 3 nodes");
            cluster.stop("a");
            assertThat(client.keyValues().get("release").map(Entry::value)).contains(Value.text("7"));
        }
    }

    /** Without its journal, a node does not know how it has voted. */
    @Test
    void S12_aNodeWithoutItsJournalDoesNotStart() throws Exception {
        cluster.start();
        connect().close();
        cluster.stop("b");
        delete(folder.resolve("b/cluster"));
        assertThatThrownBy(() -> cluster.start("b"))
                .hasMessageContaining("is missing")
                .hasMessageContaining("claviger cluster replace b");
    }

    @Test
    void aNodeIsAdded_andAnotherOneRemoved() throws Exception {
        cluster.start();
        cluster.move("d");
        try (LockClient client = connect();
                Lease lease = client.lock("migrate").acquire();
                RemoteAdmin admin = RemoteConfig.parse(uri()).connectAdmin()) {
            cluster.start("d");
            assertThat(admin.letIn("d", cluster.address("d"))).hasSize(4);
            assertThatThrownBy(() -> admin.letIn("b", "-")).hasMessageContaining("is not an address");
            // The first node has founded the cluster, and leads it.
            assertThat(admin.remove("a")).extracting(NodeDetails::name).containsExactly("b", "c", "d");
            cluster.stop("b");
            cluster.stop("a");
            lease.renew();
            assertThat(lease.isValid()).isTrue();
        }
    }

    /** Without the old entries, the leader must send a new node its snapshot. */
    @Test
    void aNewNodeGetsTheSnapshotOfTheLeader() throws Exception {
        String limit = "claviger.cluster.snapshot-bytes";
        System.setProperty(limit, "20000");
        try {
            cluster.start();
            try (LockClient client = connect();
                    RemoteAdmin admin = RemoteConfig.parse(uri()).connectAdmin()) {
                Value large = Value.bytes(new byte[30_000]);
                for (int i = 0; i < 200; i++) {
                    client.keyValues().put("release", large);
                }
                cluster.stop("c");
                delete(folder.resolve("c"));
                cluster.start("c");
                admin.letIn("c", "");
                assertThat(folder.resolve("c/cluster/jraft/snapshot")).isNotEmptyDirectory();
                cluster.stop("a");
                assertThat(client.keyValues().get("release").map(Entry::value)).contains(large);
            }
        } finally {
            System.clearProperty(limit);
        }
    }

    private static void delete(Path directory) throws IOException {
        try (Stream<Path> all = Files.walk(directory)) {
            for (Path each : all.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(each);
            }
        }
    }

    @Test
    void nodesThatNameOtherMembersFoundNoCluster() throws Exception {
        cluster.start("a");
        cluster.start("b");
        cluster.move("c");
        cluster.start("c");
        assertThatThrownBy(() ->
                        LockClient.connect("claviger://127.0.0.1:" + cluster.textPort("a") + "?connect-timeout=4s"))
                .isInstanceOf(UnavailableException.class);
    }

    @Test
    void S18_L3_locksOfTextClientsAreFreeTwentySecondsAfterTheirLeaderHasStopped() throws Exception {
        cluster.start();
        try (LockClient client = connect();
                RawSocket text = new RawSocket(cluster.textPort("b"))) {
            assertThat((char) text.send("lock,name:nightly\n").read()).isEqualTo('o');
            assertThat(client.lock("nightly").tryAcquire()).isEmpty();
            long begin = System.nanoTime();
            // The first node has founded the cluster, and leads it.
            cluster.stop("a");
            try (Lease next = client.lock("nightly").acquire()) {
                assertThat(next.isValid()).isTrue();
                assertThat(Duration.ofNanos(System.nanoTime() - begin))
                        .isBetween(Duration.ofSeconds(20), Duration.ofSeconds(40));
            }
        }
    }
}
