package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.cli.command.BackendClientFactory;
import io.claviger.fixtures.server.TestCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Moves the leadership of three nodes in this process. */
@Tag("full")
@Timeout(value = 150, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ClusterLeadE2eTest {
    private static final String B_IS_DOWN = "\nb +\\S+ +does not answer\n";

    private static InProcessCli run(String url, String... command) throws Exception {
        return InProcessCli.start(new BackendClientFactory(), Map.of("CLAVIGER_URL", url), command);
    }

    @Test
    void L13_theLeadershipMovesToAHealthyNode_andLocksStay(@TempDir Path folder) throws Exception {
        try (ClusterLog log = new ClusterLog();
                TestCluster cluster = TestCluster.of(3, folder).electionTimeout(TestCluster.LONG_ELECTION_TIMEOUT)) {
            cluster.start();
            try (LockClient client = LockClient.connect(cluster.url() + "&session-ttl=10m");
                    Lease lease = client.lock("migrate").acquire()) {
                // The only node of the URL is the leader, a follower, the next leader, and the leader that stays.
                for (String next : List.of("b", "c", "a", "a")) {
                    InProcessCli lead = run(cluster.url("a"), "cluster", "lead", next);
                    assertThat(lead.status()).as(lead.err()).isZero();
                    assertThat(lead.out()).containsPattern("\n" + next + " +\\S+ +leads");
                }
                lease.renew();
                assertThat(lease.isValid()).isTrue();
            }
            cluster.stop("c");
            String url = cluster.url();
            assertFails(
                    run(url, "cluster", "lead", "c"),
                    "node 'c' cannot lead, because it is not healthy: does not answer");
            assertFails(run(url, "cluster", "lead", "B"), "there is no node 'B'. The nodes are a, b, c");
            assertFails(run(url, "cluster", "remove", "lead:b"), "there is no node 'lead:b'");
            InProcessCli status = run(url, "cluster", "status");
            assertThat(status.status()).isZero();
            assertThat(status.err()).contains("Healthy nodes: 2 of 3. Do not stop a healthy node");
            await().until(() -> log.contains("Node c is not healthy: does not answer"));
        }
    }

    @Test
    void L11_aStoppedNodeDoesNotAnswer_alsoIfTheLeaderRemembersAnEarlierStop(@TempDir Path folder) throws Exception {
        try (TestCluster cluster = TestCluster.of(3, folder).electionTimeout(TestCluster.LONG_ELECTION_TIMEOUT)) {
            String url = cluster.start().url();
            lead(url, "b");
            cluster.stop("b");
            assertThat(lead(url, "c")).containsPattern(B_IS_DOWN);
            // As a follower, c sends no query that would show the return of b.
            lead(url, "a");
            cluster.start("b");
            lead(url, "b");
            cluster.stop("b");
            assertThat(lead(url, "c")).containsPattern(B_IS_DOWN);
        }
    }

    /** Moves the leadership as soon as the node is healthy, and returns the states of the nodes. */
    private static String lead(String url, String node) throws Exception {
        await(node + " leads").until(() -> run(url, "cluster", "lead", node).status() == 0);
        return run(url, "cluster", "status").result().out();
    }

    private static void assertFails(InProcessCli command, String message) throws Exception {
        assertThat(command.status()).isOne();
        assertThat(command.err()).contains(message);
    }
}
