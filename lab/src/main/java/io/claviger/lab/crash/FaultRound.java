package io.claviger.lab.crash;

import io.claviger.LockClient;
import io.claviger.kv.Value;
import java.io.IOException;
import java.util.List;
import java.util.Random;

/**
 * The cluster and its load during one round, with the steps that several faults share.
 *
 * @param random depends only on the seed and the number of the round
 */
record FaultRound(int number, ClusterUnderTest server, CrashWorkload load, Random random) {
    /** A node makes a snapshot after one of these numbers of bytes. So some nodes have a long log, and some hardly any. */
    static final List<Integer> SNAPSHOT_BYTES = List.of(20_000, 100_000, 500_000);

    /** Together, these writes exceed each of the numbers above. */
    private static final int FILLER_WRITES = 4;

    private static final int FILLER_BYTES = 130_000;

    /** The key of all writes that only fill the log. */
    static final String FILLER = "filler";

    /** Longer than a node's pause after a failed snapshot. */
    private static final long SNAPSHOT_MILLIS = 15_000;

    /** JRaft keeps the log since the snapshot before the last one. The first of these may have begun earlier. */
    private static final int SNAPSHOTS_TO_DROP_LOG = 3;

    private static final long ELECTION_MILLIS = 10_000;

    Retrier retrier() {
        return server.retrier();
    }

    <T> T oneOf(List<T> choice) {
        return choice.get(random.nextInt(choice.size()));
    }

    /** Chooses the leader or a follower, with the same chance. */
    Node victim() throws IOException, InterruptedException {
        Node leader = server.awaitLeader();
        return random.nextBoolean() || !server.setup().isCluster() ? leader : otherThan(leader);
    }

    Node otherThan(Node node) {
        return oneOf(
                server.members().stream().filter(other -> !other.equals(node)).toList());
    }

    /** Makes sure that many requests are under way when this returns. */
    void burstRequests() throws InterruptedException {
        load.burst();
        Thread.sleep(10L + random.nextInt(50));
    }

    void kill(Node node) throws InterruptedException {
        burstRequests();
        node.kill();
    }

    void freeze(Node node) throws IOException, InterruptedException {
        burstRequests();
        node.freeze();
    }

    void thaw(Node node) throws IOException, InterruptedException {
        node.thaw();
        load.burst();
    }

    /** Waits until a new client is granted a lock that no live client holds (L1, L3). */
    void awaitGrant(String name) throws IOException, InterruptedException {
        FreeLockCheck.awaitGrant(server.uri(), name + "-" + number, retrier());
    }

    void makeLeader(Node node) throws IOException, InterruptedException {
        retrier().run(node + " as the leader", () -> {
            burstRequests();
            server.callAsAdmin(admin -> admin.lead(node.name()));
        });
    }

    /** Gives the other nodes the time to elect a leader. They may be unable to, if a disk among them hangs. */
    void allowElection() throws IOException, InterruptedException {
        long lost = System.nanoTime();
        retrier().tryAwait(ELECTION_MILLIS, () -> load.probe().hasResponseSince(lost));
    }

    // ------------------------------------------------------------------------------------------ snapshots

    /** Writes so much at a node that all nodes that keep up want to make a snapshot. */
    void fillLog(Node at) throws IOException, InterruptedException {
        retrier().run("writes at " + at, () -> {
            try (LockClient client = LockClient.connect(server.uri(at))) {
                for (int i = 0; i < FILLER_WRITES; i++) {
                    client.keyValues().put(FILLER, Value.bytes(new byte[FILLER_BYTES]));
                }
            }
        });
    }

    /** Lets a node make a snapshot. It may be unable to. */
    void causeSnapshot(Node node) throws IOException, InterruptedException {
        long before = node.files().snapshotIndex();
        fillLog(node);
        retrier().tryAwait(SNAPSHOT_MILLIS, () -> node.files().snapshotIndex() != before);
    }

    /** Lets the leader drop the log that a stopped follower lacks. Then it can only send its snapshot. */
    void dropLog(Node leader) throws IOException, InterruptedException {
        for (int i = 0; i < SNAPSHOTS_TO_DROP_LOG; i++) {
            causeSnapshot(leader);
        }
    }

    /** Makes the state small again. A large one would delay the next snapshots. */
    void deleteFiller() throws IOException, InterruptedException {
        retrier().run("a deletion", () -> load.client().keyValues().delete(FILLER));
    }
}
