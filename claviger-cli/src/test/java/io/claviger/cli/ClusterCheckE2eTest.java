package io.claviger.cli;

import static io.claviger.cli.BackupCommandsTest.claviger;
import static io.claviger.cli.TestCluster.ALL;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.cli.process.ToolProcess;
import io.claviger.client.RemoteAdmin;
import io.claviger.kv.Entry;
import io.claviger.kv.Value;
import io.claviger.server.cluster.JournalDamage;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Compares the states of three nodes, and follows the repairs of {@code docs/recovery.md}. */
@Tag("full")
@Isolated("It reads the log messages of all nodes in this process")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ClusterCheckE2eTest {
    private static final String ALARM = "The states of the nodes differ";
    private static final String PAID = "invoice is paid";

    @TempDir
    private Path folder;

    private TestCluster cluster;

    @BeforeEach
    void create() throws Exception {
        cluster = new TestCluster(folder);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private String status() throws Exception {
        return claviger("cluster", "status", "--url=" + cluster.uri(ALL)).out();
    }

    private void startAndDamage(String... nodes) throws Exception {
        cluster.start(ALL);
        try (LockClient client = cluster.connect(ALL)) {
            client.keyValues().put("invoice", Value.text(PAID));
        }
        ToolProcess.until(
                "the damaged node has the record", () -> JournalDamage.contains(cluster.directory(nodes[0]), PAID));
        cluster.stop(ALL);
        for (String node : nodes) {
            JournalDamage.replace(cluster.directory(node), PAID, "invoice is open");
        }
        cluster.start(ALL);
    }

    private void discard(String node) throws Exception {
        Files.move(cluster.directory(node), folder.resolve("old-" + node));
    }

    private void assertRepaired() throws Exception {
        assertThat(status()).doesNotContain("differs");
        try (LockClient client = cluster.connect(ALL)) {
            assertThat(client.keyValues().get("invoice").map(Entry::value)).contains(Value.text(PAID));
        }
    }

    @Test
    void S12_aDamagedNodeRaisesAnAlarmByItself_andReplacingItRepairsTheCluster() throws Exception {
        startAndDamage("b");
        ToolProcess.until(
                "all nodes log the alarm",
                () -> cluster.messages().stream()
                                .filter(message -> message.contains(ALARM) && message.contains("digest of node b is"))
                                .count()
                        == ALL.length);
        assertThat(status()).containsPattern("\nb +\\S+ +\\w+, state differs");

        cluster.stop("b");
        assertThat(status()).contains("does not answer, state differs");
        discard("b");
        cluster.start("b");
        try (RemoteAdmin admin = cluster.administer("a", "c")) {
            admin.letIn("b", "");
        }
        cluster.awaitMessage("The states of the nodes no longer differ");
        assertRepaired();
    }
}
