package io.claviger.server.cluster;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.ServerAddress;
import io.claviger.server.ClusterConfig;
import io.claviger.server.admin.ClusterControl;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.port.PeerTransport;
import io.claviger.server.history.LockEventHistory;
import io.claviger.server.log.FaultyDisk;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.testkit.internal.FreePorts;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.netty.util.concurrent.DefaultEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Asks three nodes with JRaft in this process about their states, while their disks fail. */
@Tag("full")
@Timeout(value = 150, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class NodeSurveyE2eTest {
    /** The timeout of the class ends a wait. */
    private static final ConditionFactory WAIT = await().forever().pollInterval(Duration.ofMillis(100));

    private final Map<String, ServerAddress> members = new TreeMap<>();
    private final List<Node> nodes = new ArrayList<>();
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();

    private final class Node implements ClusterNode.RoleListener {
        final FaultyDisk disk = new FaultyDisk();
        final DefaultEventExecutor loop = new DefaultEventExecutor();
        final ClusterNode server;
        final ClusterControl control;
        volatile Optional<String> problem = Optional.empty();
        volatile String ports = "first";
        volatile Consumer<String> follows = leader -> {};

        Node(Path folder, String name) throws IOException {
            ClusterConfig config =
                    new ClusterConfig(name, members, Optional.empty()).withElectionTimeout(Duration.ofSeconds(5));
            server = new ClusterNode(
                    config,
                    folder.resolve(name),
                    disk::open,
                    peer -> new PeerTransport(new Member(peer, config.address()), null, config.electionTimeout()),
                    () -> ports,
                    Duration.ofSeconds(5),
                    loop,
                    new LockEventHistory(),
                    this,
                    failures::add);
            control = server.control();
            nodes.add(this);
        }

        Response.Nodes ask(Request.ManageNodes request) {
            return control.manageNodes(request).toCompletableFuture().join();
        }

        List<String> states() {
            return ask(Request.ManageNodes.list(1)).nodes().stream()
                    .map(Response.Node::state)
                    .toList();
        }

        @Override
        public void lead(CommandSequencer sequencer, ClusterControl unused) {}

        @Override
        public void follow(String leader) {
            follows.accept(leader);
        }

        @Override
        public Optional<InetSocketAddress> front(String name) {
            return Optional.empty();
        }

        @Override
        public Optional<String> problem() {
            return problem;
        }
    }

    @AfterEach
    void end() throws IOException {
        for (Node node : nodes) {
            node.disk.repair();
            node.server.close();
            var unused = node.loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        }
        assertThat(failures).isEmpty();
    }

    @Test
    void L11_L12_aNodeThatCannotServeOrConfirmOrVoteIsNamed_untilItIsRepaired(@TempDir Path folder) throws Exception {
        for (String name : List.of("a", "b", "c")) {
            members.put(name, new ServerAddress("127.0.0.1", FreePorts.next()));
        }
        Node a = new Node(folder, "a");
        Node b = new Node(folder, "b");
        Node c = new Node(folder, "c");
        List<String> healthy = List.of("leads", "follows", "follows");
        WAIT.until(() -> a.states().equals(healthy));
        assertThat(b.control.notReadyReason()).isEmpty();
        assertThat(b.control.nodeMetrics(Map.of("server", Instant.ofEpochSecond(7))))
                .contains(
                        "claviger_node_role{node=\"b\",role=\"follower\"} 1.0",
                        "claviger_node_elections_total{node=\"b\"} 1.0",
                        "timestamp_seconds{certificate=\"server\",node=\"b\"} 7.0");

        c.problem = Optional.of("cannot reach the leader");
        WAIT.until(() -> a.control
                .refresh()
                .thenApply(asked -> a.control.spareNodes() == 0)
                .toCompletableFuture()
                .join());
        assertThat(c.control.notReadyReason()).contains("node c is not ready: cannot reach the leader");
        c.problem = Optional.empty();

        // No client writes, so only the leader's own entries show the fault and its end.
        b.disk.hang();
        WAIT.until(() -> a.states().equals(List.of("leads", "follows, disk hangs", "follows")));
        assertThat(a.control.spareNodes()).isZero();
        assertThat(b.control.notReadyReason()).contains("node b is not ready: disk hangs");
        assertThat(a.ask(Request.ManageNodes.lead(1, "b")).problem()).contains("cannot lead", "disk hangs");
        b.disk.repair();
        WAIT.until(() -> a.states().equals(healthy));

        b.disk.hang();
        // Without the transfer of the leadership that a clean stop makes.
        a.server.log().close();
        assertThat(WAIT.until(
                        () -> b.server.healthMonitor().noLeaderAdvice(),
                        advice -> advice.contains("The disk of this node hangs")))
                .doesNotContain("can reach this one");
        assertThat(WAIT.until(
                        () -> c.server.healthMonitor().noLeaderAdvice(),
                        advice -> advice.contains("The disk of node b hangs")))
                .contains("node a at ", "Repair the disk");

        assertThat(c.control.nodeMetrics(Map.of()))
                .contains("role=\"none\"} 1.0", "claviger_node_ready{node=\"c\"} 0.0");
        b.disk.repair();
        WAIT.until(() -> c.control.notReadyReason().isEmpty());
    }

    @Test
    void L11_aFollowerAsksForThePortsInEachTerm_evenIfItHasMissedTheElections(@TempDir Path folder) throws Exception {
        for (String name : List.of("a", "b", "c")) {
            members.put(name, new ServerAddress("127.0.0.1", FreePorts.next()));
        }
        Node a = new Node(folder, "a");
        Node b = new Node(folder, "b");
        Node c = new Node(folder, "c");
        WAIT.until(() -> a.states().equals(List.of("leads", "follows", "follows")));
        CompletableFuture<Void> paused = new CompletableFuture<>();
        CompletableFuture<Void> resumed = new CompletableFuture<>();
        List<String> followed = new CopyOnWriteArrayList<>();
        b.ports = "former";
        c.follows = leader -> {
            followed.add(leader);
            if (leader.equals("former")) {
                paused.complete(null);
                resumed.join();
            }
        };
        try {
            lead(a, b);
            paused.get();
            b.ports = "new";
            lead(b, a);
            lead(a, b);
            WAIT.until(() -> c.server.log().leaderTerm().equals(b.server.log().leaderTerm()));
            assertThat(c.control.notReadyReason()).isPresent();
        } finally {
            resumed.complete(null);
        }

        WAIT.until(() -> c.control.notReadyReason().isEmpty());
        assertThat(followed).endsWith("new");
    }

    private static void lead(Node from, Node to) throws Exception {
        WAIT.until(() ->
                from.server.log().transferLeadershipTo(to.server.log().port().self())
                        && to.server.log().leads());
    }
}
