package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.ClavigerException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.ServerAddress;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.server.Identities;
import io.claviger.fixtures.server.TestCluster;
import io.claviger.server.access.AccessRules;
import io.claviger.server.security.Security;
import io.claviger.wire.HistoryEvent;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes with different access files: each lets {@code billing} lock the node's own name. */
@Tag("full")
@Timeout(value = 150, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ClusterPermissionsE2eTest {
    private static final List<String> NODES = List.of("a", "b", "c");

    @TempDir
    Path folder;

    private TestCluster cluster;

    @BeforeEach
    void start() throws Exception {
        cluster = TestCluster.of(3, folder)
                .electionTimeout(TestCluster.LONG_ELECTION_TIMEOUT)
                .config((node, config) -> config.security(
                        Security.builder().accessFile(file(node)).build()));
        for (String node : NODES) {
            AccessFiles.write(file(node), "allow: {all: [lock], " + node + ": [lock]}");
        }
        cluster.start();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void S14_theLeadersFileCounts_throughAFollowerAndAfterAChangeOfTheLeader() throws Exception {
        String first = leader("a");
        String follower = first.equals("c") ? "b" : "c";
        try (LockClient client = as("billing", follower).connect();
                Lease held = client.lock("all").acquire()) {
            assertOnlyTheFileOf(first, client, follower);
            String auth = ".auth,password:" + Identities.password("billing") + "\n";
            assertThat(throughTheNodePort(first, "lock,name:x\n")).containsExactly("err,authentication required");
            assertThat(throughTheNodePort(first, auth + "lock,name:x\n")).containsExactly("ok", "err,not allowed");
            cluster.stop(first);
            held.renew();
            String second = leader(follower);
            assertOnlyTheFileOf(second, client, follower);
            try (RemoteAdmin ops = as("ops", follower).connectAdmin();
                    RemoteAdmin billing = as("billing", follower).connectAdmin()) {
                assertThat(ops.lock("all").orElseThrow().lock().holders().get(0).label())
                        .startsWith("billing: ");
                assertThatThrownBy(() -> billing.remove(first))
                        .hasMessageStartingWith("billing may not change the cluster");
                cluster.startIn(first, folder.resolve("new-disk"));
                ops.letIn(first, "");
                assertThat(ops.history("", 0, 100).events())
                        .anyMatch(event ->
                                event.client().equals(first) && event.detail().contains("added by ops: "));
            }
        }
        RemoteConfig nodePort = as("ops", follower).toBuilder()
                .servers(List.of(Objects.requireNonNull(cluster.members().get(follower))))
                .connectTimeout(Duration.ofMillis(500))
                .build();
        assertThatThrownBy(nodePort::connectAdmin).isInstanceOf(ClavigerException.class);
    }

    private void assertOnlyTheFileOf(String leader, LockClient client, String through) throws Exception {
        for (String node : NODES) {
            if (node.equals(leader)) {
                client.lock(node).acquire().release();
            } else {
                assertThatThrownBy(() -> client.lock(node).tryAcquire())
                        .isInstanceOf(RejectedException.class)
                        .hasMessageStartingWith("billing may not lock '" + node + "'");
            }
        }
        String checksum = AccessRules.read(file(leader), false).checksum();
        try (RemoteAdmin ops = as("ops", through).connectAdmin()) {
            assertThat(ops.history("", 0, 100).events())
                    .anyMatch(event -> event.kind() == HistoryEvent.Kind.ELECTED
                            && event.detail().endsWith(checksum));
        }
    }

    /** Sends lines of the text protocol through a tunnel, as a follower does, and returns one answer for each. */
    private List<String> throughTheNodePort(String leader, String lines) {
        ServerAddress port = Objects.requireNonNull(cluster.members().get(leader));
        try (RawSocket socket = new RawSocket(port.port())) {
            socket.send("\0\0\0\5stext" + lines);
            return Stream.generate(socket::line).limit(lines.lines().count()).toList();
        }
    }

    private Path file(String node) {
        return folder.resolve(node + ".yaml");
    }

    private RemoteConfig as(String identity, String node) {
        return RemoteConfig.parse(cluster.url(node) + "&session-ttl=60s").toBuilder()
                .password(Identities.password(identity))
                .build();
    }

    private String leader(String through) {
        try (RemoteAdmin ops = as("ops", through).connectAdmin()) {
            return ops.nodes().stream()
                    .filter(node -> node.state().equals("leads"))
                    .findFirst()
                    .orElseThrow()
                    .name();
        }
    }
}
