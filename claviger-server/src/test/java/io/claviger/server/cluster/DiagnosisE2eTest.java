package io.claviger.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.ServerAddress;
import io.claviger.server.ClusterConfig;
import io.claviger.server.cluster.raft.RaftLog;
import io.claviger.server.durable.LoggedState;
import io.claviger.server.log.ClusterDirectory;
import io.claviger.server.log.FaultyDisk;
import io.claviger.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Asks three nodes with JRaft in this process why they have no leader. */
@Tag("full")
@Timeout(value = 150, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DiagnosisE2eTest {
    private final Map<String, ServerAddress> members = new TreeMap<>();
    private final List<Node> nodes = new ArrayList<>();
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();

    private final class Node implements RaftLog.Elections {
        final FaultyDisk disk = new FaultyDisk();
        final ClusterDirectory directory;
        final Membership membership;
        final Diagnosis diagnosis;

        Node(Path folder, String name) throws IOException {
            ClusterConfig config = new ClusterConfig(name, members, Optional.empty());
            directory = ClusterDirectory.open(folder.resolve(name), name);
            LoggedState state = new LoggedState(failures::add);
            membership = new Membership(config, directory, disk::open, () -> "", question -> "", state, this);
            diagnosis = new Diagnosis(config, membership);
            nodes.add(this);
        }

        @Override
        public void leading() {}

        @Override
        public void following() {}

        @Override
        public void ledBy(String peer) {}
    }

    @AfterEach
    void end() throws IOException {
        for (Node node : nodes) {
            node.disk.repair();
            node.membership.log().close();
            node.directory.close();
        }
        assertThat(failures).isEmpty();
    }

    private static void await(Callable<Boolean> condition) throws Exception {
        while (!condition.call()) {
            Thread.sleep(100);
        }
    }

    private static String awaitMessage(Node node, String part) throws InterruptedException {
        String message = node.diagnosis.ofMember();
        for (; !message.contains(part); message = node.diagnosis.ofMember()) {
            Thread.sleep(100);
        }
        return message;
    }

    @Test
    void aVoteThatHangsOnADiskIsNamedByBothNodes_andEndsWithTheDisk(@TempDir Path folder) throws Exception {
        for (String name : List.of("a", "b", "c")) {
            members.put(name, new ServerAddress("127.0.0.1", FreePorts.next()));
        }
        Node a = new Node(folder, "a");
        Node b = new Node(folder, "b");
        Node c = new Node(folder, "c");
        await(a.membership::completeCluster);
        await(() ->
                nodes.stream().allMatch(node -> node.membership.log().members().size() == 3));

        b.disk.hang();
        a.membership.log().close();
        assertThat(awaitMessage(b, "The disk of this node hangs")).doesNotContain("can reach this one");
        assertThat(awaitMessage(c, "The disk of node b hangs")).contains("node a at ", "Repair the disk");

        b.disk.repair();
        await(() -> b.membership.log().leads() || c.membership.log().leads());
    }
}
