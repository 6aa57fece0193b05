package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.ServerAddress;
import io.claviger.fixtures.server.TestCluster;
import io.claviger.fixtures.server.TestServer;
import io.claviger.kv.Value;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Changes the members of a cluster in this process, as an administrator does. */
@Tag("full")
@Timeout(value = 150, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ClusterMembersE2eTest {
    private static final String SNAPSHOT_BYTES = "claviger.cluster.snapshot-bytes";

    private final Path folder;
    private final TestCluster cluster;
    private final Map<String, ServerAddress> members;
    private final ExecutorService threads = Executors.newCachedThreadPool();

    ClusterMembersE2eTest(@TempDir Path folder) {
        this.folder = folder;
        cluster = TestCluster.of(0, folder);
        members = cluster.members();
    }

    @AfterEach
    void end() {
        System.clearProperty(SNAPSHOT_BYTES);
        threads.shutdownNow();
        cluster.close();
    }

    private static ServerSocket listen() throws IOException {
        return new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
    }

    /** Gives the nodes new addresses, and starts them. */
    private void startAnywhere(String... names) {
        cluster.move(names).start(names);
    }

    private RemoteAdmin administer() {
        return RemoteConfig.parse(cluster.url()).connectAdmin();
    }

    private static List<String> followers(RemoteAdmin admin) {
        return admin.nodes().stream()
                .filter(node -> !node.state().startsWith("leads"))
                .map(NodeDetails::name)
                .toList();
    }

    @Test
    void aRemovalThatWouldLoseTheMajorityIsRefused_butLostNodesCanBeRemoved() throws Exception {
        startAnywhere("a", "b", "c", "d", "e");
        try (RemoteAdmin admin = administer()) {
            // The first node has founded the cluster, and leads it. The others were heard a moment ago.
            cluster.stop("d", "e");
            assertThatThrownBy(() -> admin.remove("b"))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContainingAll("3 of 4 nodes", "node d does not answer, node e does not answer");
            assertThatThrownBy(() -> admin.remove("a")).hasMessageContainingAll("no majority", "Nothing was changed");
            assertThat(admin.remove("e")).hasSize(4);
            assertThat(admin.remove("d")).extracting(NodeDetails::name).containsExactly("a", "b", "c");
        }
    }

    @Test
    void anEighthNodeIsRefused_butOneOfSevenCanBeReplaced() throws Exception {
        startAnywhere("a", "b", "c", "d", "e", "f", "g");
        try (RemoteAdmin admin = administer()) {
            String lost = followers(admin).get(0);
            ServerAddress address = Objects.requireNonNull(members.remove(lost));
            startAnywhere("h");
            assertThatThrownBy(() -> admin.letIn("h", String.valueOf(members.get("h"))))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("7 nodes at most");

            members.remove("h");
            members.put(lost, address);
            cluster.stop("h", lost);
            cluster.startIn(lost, folder.resolve("new"));
            assertThat(admin.letIn(lost, ""))
                    .extracting(NodeDetails::name)
                    .containsExactly("a", "b", "c", "d", "e", "f", "g");
        }
    }

    @Test
    void theRunningLeaderIsNotReplaced() throws Exception {
        startAnywhere("a", "b", "c", "d");
        TestServer leader = cluster.node("a");
        try (RemoteAdmin admin = administer()) {
            // The first node has founded the cluster, and leads it. A second node gets its name.
            ServerAddress address = Objects.requireNonNull(members.get("a"));
            String other = cluster.move("a").address("a");
            cluster.startIn("a", folder.resolve("new"));

            assertThatThrownBy(() -> admin.letIn("a", other))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("node 'a' leads the cluster");
            assertThatThrownBy(() -> admin.letIn("a", "")).hasMessageContaining("node 'a' is a member already");
            assertThat(admin.nodes())
                    .hasSize(4)
                    .first()
                    .extracting(NodeDetails::name, NodeDetails::address, NodeDetails::state)
                    .containsExactly("a", address.toString(), "leads");
        } finally {
            leader.close();
        }
    }

    @Test
    void aDiskIsReplacedAfterAllNodesHaveMoved() throws Exception {
        System.setProperty(SNAPSHOT_BYTES, "20000");
        startAnywhere("a", "b", "c");
        administer().close();
        cluster.stop("c", "b", "a");
        startAnywhere("a", "b", "c");
        try (LockClient client = LockClient.connect(cluster.url());
                RemoteAdmin admin = administer()) {
            for (int i = 0; i < 80; i++) {
                client.keyValues().put("release", Value.bytes(new byte[30_000]));
            }
            String lost = followers(admin).get(0);
            cluster.stop(lost);
            cluster.startIn(lost, folder.resolve("new"));
            assertThat(admin.letIn(lost, "")).hasSize(3);
            assertThat(folder.resolve("new/cluster/jraft/snapshot")).isNotEmptyDirectory();
        }
    }

    @Test
    void aStalledAddShowsItsState_excludesOtherChanges_andIsCancelled() throws Exception {
        startAnywhere("a", "b", "c");
        try (RemoteAdmin admin = administer();
                ServerSocket proxy = listen()) {
            startAnywhere("d");
            String direct = String.valueOf(members.get("d"));
            String failing = "127.0.0.1:" + proxy.getLocalPort();
            Future<?> passed = threads.submit(() -> passOnTheInvitation(proxy));
            CompletableFuture<String> progress = new CompletableFuture<>();
            Future<?> add = addInBackground(admin, failing, progress);
            assertThat(progress.get()).containsAnyOf("does not answer", "lags by");
            passed.get();
            CompletableFuture<String> progressAgain = new CompletableFuture<>();
            Future<?> repeated = addInBackground(admin, failing, progressAgain);
            progressAgain.get();

            assertThat(admin.nodes().get(3).state()).startsWith("joins: ");
            assertThatThrownBy(() -> admin.remove("b")).hasMessageContainingAll("'d' is being added", "cluster cancel");
            assertThat(admin.cancelMemberChange()).extracting(NodeDetails::name).containsExactly("a", "b", "c");
            assertThatThrownBy(add::get).hasMessageContainingAll("has cancelled", "The members are unchanged");
            assertThatThrownBy(repeated::get).hasMessageContaining("has cancelled");
            assertThatThrownBy(admin::cancelMemberChange).hasMessageContaining("no change of members is under way");
            assertThat(admin.letIn("d", direct)).hasSize(4);
        }
    }

    /** Adds node d. If that ends before any progress, {@code progress} fails with the reason. */
    private Future<?> addInBackground(RemoteAdmin admin, String address, CompletableFuture<String> progress) {
        return CompletableFuture.supplyAsync(() -> admin.letIn("d", address, progress::complete), threads)
                .whenComplete((nodes, failure) -> progress.completeExceptionally(
                        new AssertionError("the add has ended without progress: " + nodes, failure)));
    }

    /** Connects the leader to node d for its card and its invitation. Then closes all connections, until the test ends. */
    private boolean passOnTheInvitation(ServerSocket proxy) throws IOException {
        int port = Objects.requireNonNull(members.get("d")).port();
        for (int i = 0; i < 2; i++) {
            try (Socket leader = proxy.accept();
                    Socket node = new Socket(InetAddress.getLoopbackAddress(), port)) {
                var unused = threads.submit(() -> node.getInputStream().transferTo(leader.getOutputStream()));
                leader.getInputStream().transferTo(node.getOutputStream());
            }
        }
        var unused = threads.submit(() -> {
            while (true) {
                proxy.accept().close();
            }
        });
        return true;
    }
}
