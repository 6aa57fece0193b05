package io.claviger.server.cluster.raft;

/** Reads how far the log is on this node and on the members. Thread-safe; never waits for the disk. */
public final class LogGauges {
    /** A leader has 10 s to repair its snapshot. Then another node takes the lead. */
    private static final long REPAIR_NANOS = 10_000_000_000L;

    private final JournalStorage storage;
    private final SnapshotFiles snapshots;
    private final Contacts contacts;
    private final Leadership leadership;

    /**
     * A member as the leader knows it from the calls of Raft.
     *
     * @param stored the index of the last entry that it has confirmed
     */
    public record Link(long silentMillis, long stored, boolean diskHangs, boolean diskFull) {}

    LogGauges(JournalStorage storage, SnapshotFiles snapshots, Contacts contacts, Leadership leadership) {
        this.storage = storage;
        this.snapshots = snapshots;
        this.contacts = contacts;
        this.leadership = leadership;
    }

    /** Returns the link to another member. It is current only on the leader. */
    public Link link(String peer) {
        Contacts.Contact contact = contacts.of(peer);
        // The disk of a member that has never answered only ranks like a hanging one.
        return new Link(
                contacts.silentMillis(peer),
                contact.stored(),
                contact.stored() > 0 && contact.disk() == DiskState.HANGING,
                contact.wasFull());
    }

    /** Returns the index of the last entry that this node knows of, on its own disk or confirmed by a leader. */
    public long newest() {
        return Math.max(storage.content().last(), contacts.committed());
    }

    /** Returns the term on this node's disk. */
    public long term() {
        return storage.content().vote().term();
    }

    /** Returns how many terms with a leader this node has seen since its start. */
    public long elections() {
        return leadership.elections();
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
        return snapshots.isDamagedFor(REPAIR_NANOS);
    }

    /** A snapshot that stays damaged counts as a hanging disk, because version 0.1.0 knows no further state. */
    DiskState diskState() {
        return isSnapshotDamaged() ? DiskState.HANGING : storage.diskState();
    }
}
