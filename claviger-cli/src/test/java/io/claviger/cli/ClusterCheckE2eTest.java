package io.claviger.cli;

import static io.claviger.cli.BackupCommandsTest.claviger;
import static io.claviger.cli.ClusterCommands.ALL;
import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.StateComparison;
import io.claviger.client.StateComparison.Verdict;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestCluster;
import io.claviger.internal.text.ShellWords;
import io.claviger.kv.Entry;
import io.claviger.kv.Value;
import io.claviger.server.cluster.raft.JournalDamage;
import io.claviger.wire.Version;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Compares the states of three nodes, and follows the repairs of {@code docs/recovery.md}. */
@Tag("full")
@Isolated("It reads the log messages of all nodes in this process, and sets a system property")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ClusterCheckE2eTest {
    private static final String SNAPSHOT_BYTES = "claviger.cluster.snapshot-bytes";
    private static final String ALARM = "The states of the nodes differ";
    private static final String PAID = "invoice is paid";

    @TempDir
    private Path folder;

    private final ClusterLog log = new ClusterLog();
    private TestCluster cluster;

    @BeforeEach
    void create() throws Exception {
        cluster = TestCluster.of(3, folder).electionTimeout(TestCluster.LONG_ELECTION_TIMEOUT);
    }

    @AfterEach
    void stop() {
        System.clearProperty(SNAPSHOT_BYTES);
        cluster.close();
        log.close();
    }

    private InProcessCli run(String command, String format) throws Exception {
        String url = "--url=" + cluster.url();
        return format.isEmpty() ? claviger("cluster", command, url) : claviger("cluster", command, url, format);
    }

    /** Returns the first comparison in which all nodes take part. A node that has just started may still lag. */
    private StateComparison complete() throws Exception {
        try (RemoteAdmin admin = ClusterCommands.administer(cluster)) {
            return await("all nodes")
                    .atMost(Program.TIMEOUT)
                    .until(
                            admin::compareStates,
                            found -> found.nodes().stream().noneMatch(node -> node.verdict() == Verdict.UNKNOWN));
        }
    }

    private void startAndDamage(String... nodes) throws Exception {
        cluster.start();
        try (LockClient client = LockClient.connect(cluster.url())) {
            client.keyValues().put("invoice", Value.text(PAID));
        }
        assertThat(complete().verdict()).isEqualTo(Verdict.EQUAL);
        cluster.stop();
        for (String node : nodes) {
            JournalDamage.replace(cluster.directory(node), PAID, "invoice is open");
        }
        cluster.start();
    }

    private void discard(String node) throws Exception {
        Files.move(cluster.directory(node), folder.resolve("old-" + node));
    }

    private void assertRepaired() throws Exception {
        assertThat(complete().verdict()).isEqualTo(Verdict.EQUAL);
        assertThat(run("status", "").out()).doesNotContain("differs");
        try (LockClient client = LockClient.connect(cluster.url())) {
            assertThat(client.keyValues().get("invoice").map(Entry::value)).contains(Value.text(PAID));
        }
    }

    @Test
    void healthyNodesAreEqualDuringWritesAndSnapshots_andAStoppedOneIsUnknown() throws Exception {
        System.setProperty(SNAPSHOT_BYTES, "5000");
        cluster.start();
        AtomicBoolean done = new AtomicBoolean();
        try (LockClient client = LockClient.connect(cluster.url())) {
            CompletableFuture<Void> load = CompletableFuture.runAsync(
                    () -> {
                        for (int i = 0; !done.get(); i++) {
                            client.keyValues().put("key-" + i % 20, Value.text("value " + i));
                        }
                    },
                    task -> new Thread(task, "load").start());
            try {
                long first = complete().index();
                for (int round = 0; round < 5; round++) {
                    assertThat(complete().verdict()).isEqualTo(Verdict.EQUAL);
                }
                assertThat(complete().index()).isGreaterThan(first);
            } finally {
                done.set(true);
                load.get();
            }
        }
        InProcessCli equal = run("check", "");
        assertThat(equal.out()).contains("All 3 nodes have the same state");
        assertThat(equal.status()).isZero();
        assertThat(run("status", "--json").out())
                .contains("\"state\":\"follows\",\"version\":\"" + Version.number() + "\"");

        cluster.stop("c");
        InProcessCli unknown = run("check", "--json");
        assertThat(unknown.out())
                .startsWith("{\"result\":\"unknown\"")
                .contains("{\"name\":\"c\",\"result\":\"unknown\",\"digest\":null,\"reason\":\"it does not answer\"}");
        assertThat(unknown.status()).isEqualTo(3);
        assertThat(log.messages()).noneMatch(message -> message.contains(ALARM));
    }

    @Test
    void statusKeepsItsThreeColumnsForScripts_andShowsTheVersionsInAColumnOnATerminal() throws Exception {
        JobLauncher.assumeLinuxWith("script", "sed");
        cluster.start();
        complete();
        String status = CliPrograms.command("claviger", "cluster", "status", "--url=" + cluster.url()).stream()
                .map(ShellWords::word)
                .collect(Collectors.joining(" "));
        String version = Pattern.quote(Version.number()) + "( \\(\\w+\\))?";

        // The pattern is that of check-nodes in the Helm chart.
        String healthy = " | sed -nE '1d; s/^(\\S+) +\\S+ +(leads|follows)$/\\1/p'";
        Program.Result piped = CliPrograms.start(Map.of(), List.of("sh", "-c", status + healthy))
                .await();
        assertThat(piped.out()).isEqualTo("a\nb\nc\n");
        assertThat(piped.err())
                .matches("versions: a %1$s, b %1$s, c %1$s\n".formatted(version)
                        + "lag: a \\d+, b \\d+, c \\d+\nHealthy nodes: 3 of 3. One more node may stop.\n");

        assertThat(CliPrograms.start(Map.of(), List.of("script", "-qec", status, "/dev/null"))
                        .await()
                        .out())
                .matches("NODE +ADDRESS +STATE +LAG +VERSION\r\n([abc] +\\S+ +(leads|follows) +\\d+ +" + version
                        + "\r\n){3}Healthy nodes: .*\r\n");
    }

    @Test
    void S12_aDamagedNodeRaisesAnAlarmByItself_andReplacingItRepairsTheCluster() throws Exception {
        startAndDamage("b");
        await("all nodes log the alarm")
                .until(() -> log.messages().stream()
                                .filter(message -> message.contains(ALARM) && message.contains("digest of node b is"))
                                .count()
                        == ALL.length);
        assertThat(run("status", "").out()).containsPattern("\nb +\\S+ +\\w+, state differs");
        InProcessCli check = run("check", "");
        assertThat(check.out()).containsPattern("a +(\\w+) +equal\nb +\\w+ +different\nc +\\1 +equal\n");
        assertThat(check.status()).isOne();

        cluster.stop("b");
        assertThat(run("status", "").out()).contains("does not answer, state differs");
        discard("b");
        cluster.start("b");
        try (RemoteAdmin admin = ClusterCommands.administer(cluster, "a", "c")) {
            admin.letIn("b", "");
        }
        assertRepaired();
    }

    @Test
    void S12_aDamagedMajorityIsRepairedFromABackupOfTheOtherNode() throws Exception {
        startAndDamage("a", "b");
        assertThat(complete().nodes())
                .map(StateComparison.Node::verdict)
                .containsExactly(Verdict.EQUAL, Verdict.EQUAL, Verdict.DIFFERENT);
        cluster.stop();
        Path backup = folder.resolve("backup");
        assertThat(claviger("backup", "--data-dir", cluster.directory("c"), backup)
                        .status())
                .isZero();
        for (String node : ALL) {
            discard(node);
        }
        assertThat(claviger("restore", "--now", "--data-dir", cluster.directory("c"), backup)
                        .status())
                .isZero();
        cluster.start();
        assertRepaired();
    }
}
