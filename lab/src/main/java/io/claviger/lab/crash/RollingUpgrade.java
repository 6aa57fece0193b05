package io.claviger.lab.crash;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Upgrades a cluster of a release one node at a time, as the manual describes. Nodes of both versions work together.
 */
final class RollingUpgrade {
    private RollingUpgrade() {}

    /** Returns a description. */
    static String run(FaultRound round, LongRunningHolder job) throws IOException, InterruptedException {
        ClusterUnderTest server = round.server();
        List<Node> nodes = new ArrayList<>(server.members());
        Collections.shuffle(nodes, round.random());
        for (Node node : nodes) {
            if (node.equals(nodes.get(nodes.size() - 1))) {
                loadNewSnapshot(round, node);
            }
            round.burstRequests();
            node.terminate();
            node.install(server.setup().program());
            server.start();
            server.awaitAll();
            job.check(round.retrier(), round.load()::violation);
        }
        return "upgrade of " + nodes + ", one at a time";
    }

    /** Lets the last node of the release fall behind, and catch up with the snapshot of an upgraded leader. */
    private static void loadNewSnapshot(FaultRound round, Node old) throws IOException, InterruptedException {
        round.freeze(old);
        round.awaitGrant("upgraded");
        Node leader = round.server().awaitLeader();
        round.dropLog(leader);
        long index = leader.files().snapshotIndex();
        round.thaw(old);
        // Only a node that has loaded the snapshot can continue from it, and make one of its own.
        round.retrier().await("a snapshot at " + old, () -> old.files().snapshotIndex() >= index);
        long received = old.files().snapshotIndex();
        round.retrier().await("a newer snapshot at " + old, () -> {
            round.causeSnapshot(old);
            return old.files().snapshotIndex() > received;
        });
    }
}
