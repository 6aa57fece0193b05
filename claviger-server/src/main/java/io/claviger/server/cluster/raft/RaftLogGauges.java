package io.claviger.server.cluster.raft;

/**
 * Reports the progress of the log and the state of the disk, on this node and on the members. Thread-safe; never waits
 * for the disk.
 */
public final class RaftLogGauges {
    /** A leader has 10 s to repair its snapshot. Then it transfers the leadership to another node. */
    private static final long REPAIR_TIMEOUT_NANOS = 10_000_000_000L;

    private final JournalLogStorage storage;
    private final RaftSnapshotStorage snapshots;
    private final PeerContactTracker contacts;
    private final LeaderTracker leaderTracker;

    /**
     * A member as the leader knows it from the calls of Raft.
     *
     * @param matchIndex the index of the last entry that it has acknowledged
     */
    public record ReplicationStatus(long silentMillis, long matchIndex, boolean diskHangs) {}

    RaftLogGauges(
            JournalLogStorage storage,
            RaftSnapshotStorage snapshots,
            PeerContactTracker contacts,
            LeaderTracker leaderTracker) {
        this.storage = storage;
        this.snapshots = snapshots;
        this.contacts = contacts;
        this.leaderTracker = leaderTracker;
    }

    /** Returns the replication status of another member. It is current only on the leader. */
    public ReplicationStatus replicationStatus(String peer) {
        PeerContactTracker.LastContact contact = contacts.of(peer);
        // The disk of a member that has never responded only ranks like a hanging one.
        return new ReplicationStatus(
                contacts.silentMillis(peer),
                contact.matchIndex(),
                contact.matchIndex() > 0 && contact.disk() == DiskState.HANGING);
    }

    /** Returns the index of the last entry that this node knows of, on its own disk or committed by a leader. */
    public long newest() {
        return Math.max(storage.content().last(), contacts.committed());
    }

    /** Returns the term on this node's disk. */
    public long term() {
        return storage.content().vote().term();
    }

    /** Returns how many terms with a leader this node has seen since its start. */
    public long elections() {
        return leaderTracker.elections();
    }

    /** Returns how long the recent writes took, or the one that hangs; 0 if there were none. */
    public long diskNanos() {
        return isDiskHanging() ? storage.journal().writeNanos() : storage.meanWriteNanos();
    }

    public boolean isDiskHanging() {
        return storage.diskState() == DiskState.HANGING;
    }

    /** Returns whether the disk is full. If its reserve is used up too, it also hangs. */
    public boolean isDiskFull() {
        return storage.journal().isDiskFull();
    }

    /** Returns whether the repair of the snapshot fails. */
    public boolean isSnapshotDamaged() {
        return snapshots.isDamagedFor(REPAIR_TIMEOUT_NANOS);
    }

    /** A snapshot that stays damaged counts as a hanging disk, because the messages of Raft have no further state. */
    DiskState diskState() {
        return isSnapshotDamaged() ? DiskState.HANGING : storage.diskState();
    }
}
