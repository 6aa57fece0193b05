package io.claviger.cli;

import static io.claviger.cli.BackupCommandsTest.claviger;
import static io.claviger.cli.ClusterCommands.ALL;
import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.client.NodeDetails;
import io.claviger.client.RemoteAdmin;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestCluster;
import io.claviger.kv.Entry;
import io.claviger.kv.Value;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Follows the recipes of {@code docs/recovery.md}. */
@Tag("full")
@Isolated("It reads the log messages of all nodes in this process")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ClusterRecoveryE2eTest {
    @TempDir
    private Path folder;

    private final ClusterLog log = new ClusterLog();
    private TestCluster cluster;
    private int discarded;

    /** The newest token and version that the cluster has given out. */
    private long token;

    private long version;

    @BeforeEach
    void start() throws Exception {
        cluster = TestCluster.of(3, folder);
        cluster.start();
    }

    @AfterEach
    void stop() {
        cluster.close();
        log.close();
    }

    /** Writes the record, and takes a lock. Both must get numbers that are greater than all earlier ones. */
    private void use(LockClient client, String value) throws Exception {
        long written = client.keyValues().put("release", Value.text(value)).version();
        try (Lease lease = client.lock("job").acquire()) {
            assertThat(lease.token().value()).isGreaterThan(token);
            token = lease.token().value();
        }
        assertThat(written).isGreaterThan(version);
        version = written;
    }

    private void expectAndUse(String expected, String next, String... nodes) throws Exception {
        try (LockClient client = LockClient.connect(cluster.url(nodes))) {
            assertThat(client.keyValues().get("release").map(Entry::value)).contains(Value.text(expected));
            use(client, next);
        }
    }

    /** Backs a node up into a file with its name. Returns its last entry. */
    private long backup(String node) throws Exception {
        InProcessCli run = claviger("backup", "--data-dir", cluster.directory(node), folder.resolve(node + ".backup"));
        Matcher position = Pattern.compile("node " + node + " has the log up to term \\d+, entry (\\d+)")
                .matcher(run.out());
        assertThat(position.find()).as(run.out() + run.err()).isTrue();
        return Long.parseLong(position.group(1));
    }

    private InProcessCli restore(String from, String to) throws Exception {
        return claviger("restore", "--now", "--data-dir", cluster.directory(to), folder.resolve(from + ".backup"));
    }

    private Path moveAway(String node) throws IOException {
        return Files.move(cluster.directory(node), folder.resolve("old-" + ++discarded));
    }

    private static Path copy(Path from, Path to) throws IOException {
        try (Stream<Path> all = Files.walk(from)) {
            for (Path each : all.toList()) {
                Files.copy(each, to.resolve(from.relativize(each)));
            }
        }
        return to;
    }

    private static Map<Path, String> content(Path directory) throws IOException {
        Map<Path, String> content = new TreeMap<>();
        try (Stream<Path> all = Files.walk(directory)) {
            for (Path each : all.toList()) {
                int hash = Files.isDirectory(each) ? 0 : Arrays.hashCode(Files.readAllBytes(each));
                content.put(each, Files.getLastModifiedTime(each) + " " + hash);
            }
        }
        return content;
    }

    /** Backs all nodes up again and again, while they replace their logs by snapshots. */
    private void backUpUnderLoad(LockClient client) throws Exception {
        AtomicBoolean done = new AtomicBoolean();
        CompletableFuture<Void> load = CompletableFuture.runAsync(
                () -> {
                    for (int i = 0; i < 150 && !done.get(); i++) {
                        client.keyValues().put("large", Value.bytes(new byte[300_000]));
                    }
                },
                task -> new Thread(task, "load").start());
        try {
            do {
                for (String node : ALL) {
                    backup(node);
                }
            } while (!load.isDone());
        } finally {
            done.set(true);
            load.get();
        }
    }

    /** Stops a node, and makes changes. Then both other nodes have stored everything. */
    private void useWithout(String stopped, LockClient client, String value) throws Exception {
        cluster.stop(stopped);
        use(client, value);
    }

    @Test
    void S3_K1_aBackupOfTheLastNodeStartsANewCluster() throws Exception {
        try (LockClient client = LockClient.connect(cluster.url())) {
            useWithout("c", client, "1");
            cluster.start("c");
            useWithout("b", client, "2");
            cluster.start("b");
            backUpUnderLoad(client);
            useWithout("c", client, "3");
        }
        Map<Path, String> before = content(cluster.directory("c"));
        assertThat(backup("c")).isLessThan(backup("b"));
        assertThat(content(cluster.directory("c"))).isEqualTo(before);

        // The majority is lost.
        cluster.stop("a");
        moveAway("a");
        Path formerC = moveAway("c");
        cluster.start("a", "c");
        await().until(() -> log.contains("only a minority has the data of the cluster: node b"));
        await().until(() -> log.contains("node a has lost its data; node c has lost its data"));
        assertThat(log.messages()).noneMatch(line -> line.contains("removed"));
        assertThat(claviger("backup", "--data-dir", cluster.directory("a"), folder.resolve("none"))
                        .err())
                .contains("has no data yet");
        cluster.stop();
        backup("b");
        assertThat(restore("b", "b").err()).contains("has data already");

        // First mistake: an old node runs.
        moveAway("a");
        moveAway("c");
        assertThat(restore("b", "c").out()).contains("restored 2 records", "For a cluster");
        cluster.start();
        await().until(() -> log.contains("the former cluster is still on node b"));

        // Second mistake: a restore on two nodes.
        cluster.stop("b", "c");
        moveAway("b");
        assertThat(restore("c", "b").status()).isZero();
        cluster.start("b", "c");
        await().until(() -> log.contains("have data of their own"));

        cluster.stop("b");
        moveAway("b");
        cluster.start("b");
        expectAndUse("3", "4", ALL);

        // An old node comes back. It changes nothing, and can join with an empty directory.
        cluster.stop("c");
        moveAway("c");
        Files.move(formerC, cluster.directory("c"));
        cluster.start("c");
        await().until(() -> log.contains("start it again, and run: claviger cluster replace c"));
        expectAndUse("4", "5", ALL);
        cluster.stop("c");
        moveAway("c");
        cluster.start("c");
        try (RemoteAdmin admin = ClusterCommands.administer(cluster, "a", "b")) {
            admin.letIn("c", "");
        }
        expectAndUse("5", "6", "c");
    }

    @Test
    void S3_S12_nodesMove_andCopiesOfTheirDirectoriesArePutBack() throws Exception {
        try (LockClient client = LockClient.connect(cluster.url());
                Lease held = client.lock("held").acquire()) {
            useWithout("c", client, "1");
            cluster.start("c");
            cluster.stop("b");
            Path twin = copy(cluster.directory("b"), folder.resolve("twin"));
            cluster.start("b");
            cluster.move("b");
            try (Program second = ClusterCommands.serve(cluster, "b", twin)) {
                Program.Result refused = second.await();
                assertThat(refused.err()).contains("node b also runs at");
                assertThat(refused.status()).isNotZero();
            }

            // One node moves. Without node a, there is a majority only if node c finds it.
            cluster.stop("b");
            cluster.start("b");
            expectAndUse("1", "2", "b");
            try (RemoteAdmin admin = ClusterCommands.administer(cluster, "b")) {
                assertThat(admin.letIn("b", cluster.address("b")))
                        .extracting(NodeDetails::address)
                        .containsExactly(cluster.address("a"), cluster.address("b"), cluster.address("c"));
            }
            held.renew();
            cluster.stop("a");
            expectAndUse("2", "3", "b");
        }

        // All nodes move.
        cluster.stop("b", "c");
        for (String node : ALL) {
            copy(cluster.directory(node), folder.resolve(node + ".copy"));
        }
        cluster.move();
        cluster.start();
        expectAndUse("3", "4", "a");

        // The members can still change.
        cluster.stop("c");
        moveAway("c");
        cluster.start("c");
        try (RemoteAdmin admin = ClusterCommands.administer(cluster, "a", "b")) {
            admin.letIn("c", "");
        }
        cluster.stop("a");
        expectAndUse("4", "5", "c");

        cluster.stop("b", "c");
        for (String node : ALL) {
            moveAway(node);
            Files.move(folder.resolve(node + ".copy"), cluster.directory(node));
        }
        cluster.start();
        expectAndUse("3", "6", ALL);
        assertThat(log.messages()).noneMatch(line -> line.contains("removed"));
    }
}
