package io.claviger.lab.crash;

import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.client.RemoteAdmin;
import io.claviger.kv.Value;
import io.claviger.lab.crash.FaultyDisk.Errno;
import io.claviger.lab.crash.FaultyDisk.LibcCall;
import java.io.IOException;
import java.util.List;

/** Injects faults of a whole disk. Each method returns a description. */
final class DiskFaultInjector {
    /** Longer than all leases and sessions. They would expire if renewals were not confirmed while the disk is full. */
    private static final long FULL_DISK_MILLIS = 16_000;

    /** More data than the log can store on a full disk. */
    private static final int FLOOD_WRITES = 100;

    private static final int FLOOD_BYTES = 384 << 10;

    private DiskFaultInjector() {}

    static String slowDown(FaultRound round) throws IOException, InterruptedException {
        List<Node> nodes = round.random().nextInt(3) == 0 ? round.server().members() : List.of(round.victim());
        int delay = 20 + round.random().nextInt(500);
        int millis = ProcessFaultInjector.millis(round);
        nodes.forEach(node -> node.disk().slowDown(delay));
        round.load().burst();
        Thread.sleep(millis);
        nodes.forEach(node -> node.disk().repair());
        return "each write to the disk of " + nodes + " took " + delay + " ms for " + millis + " ms";
    }

    /** Lets a disk hang. The other nodes must go on. */
    static String hang(FaultRound round) throws IOException, InterruptedException {
        Node node = round.victim();
        int millis = ProcessFaultInjector.millis(round);
        round.burstRequests();
        node.disk().trap(LibcCall.SYNC, "*");
        round.retrier().await("a write of " + node, node.disk()::hasCaught);
        Thread.sleep(millis);
        if (round.server().setup().isCluster()) {
            round.awaitGrant("hanging");
        }
        node.disk().repair();
        return "the disk of " + node + " hung for at least " + millis + " ms";
    }

    /** Lets a disk fail. The node must end, and recover every confirmed change at its next start. */
    static String fail(FaultRound round) throws IOException, InterruptedException {
        Node node = round.victim();
        LibcCall call = round.oneOf(List.of(LibcCall.WRITE, LibcCall.SYNC));
        round.server().allowEnding(node);
        round.burstRequests();
        node.disk().trap(call, "*/disk-" + node.name() + "/data/*");
        node.disk().fail(Errno.EIO);
        Retrier.PLAIN.await(
                "the end of " + node + ", whose disk fails", () -> node.ending().isPresent());
        node.disk().repair();
        return "each " + call + " of " + node + " failed, until it ended";
    }

    static String fill(FaultRound round) throws IOException, InterruptedException {
        Node node = round.victim();
        ClusterUnderTest server = round.server();
        try {
            return "full disk of " + node
                    + (server.setup().isCluster() ? fillNode(round, node) : fillServer(round, node));
        } finally {
            node.files().freeDisk();
            round.retrier().await("space on the disk", () -> !isFull(server));
        }
    }

    private static boolean isFull(ClusterUnderTest server) {
        return server.setup().isCluster()
                ? server.callAsAdmin(RemoteAdmin::nodes).stream()
                        .anyMatch(node -> node.state().contains("disk full"))
                : server.callAsAdmin(RemoteAdmin::fullResources).contains("disk");
    }

    /** The snapshots of the node need the space first. The other nodes must go on. */
    private static String fillNode(FaultRound round, Node node) throws IOException, InterruptedException {
        node.files().fillDisk();
        for (int i = 0; i < 3; i++) {
            round.fillLog(round.otherThan(node));
            Thread.sleep(500);
        }
        round.awaitGrant("full");
        return round.retrier().get("the nodes", () -> isFull(round.server())) ? ", reported" : ", not noticed";
    }

    private static String fillServer(FaultRound round, Node node) throws IOException, InterruptedException {
        try (LockClient client = round.retrier()
                .get("a session", () -> LockClient.connect(round.server().uri()))) {
            node.files().fillDisk();
            for (int i = 0; i < FLOOD_WRITES; i++) {
                client.keyValues().put("flood", Value.bytes(new byte[FLOOD_BYTES]));
            }
            return ", not noticed";
        } catch (RejectedException full) {
            Thread.sleep(FULL_DISK_MILLIS);
            return ", new locks and records were refused";
        }
    }
}
