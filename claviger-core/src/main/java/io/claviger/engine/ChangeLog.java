package io.claviger.engine;

import java.util.Map;
import java.util.TreeMap;

/**
 * The newest changes of an engine, for watches. It is not a part of the state: no result and no snapshot depends on it,
 * and a restored engine begins without one. Records and locks have a ring each, so busy locks cannot displace the changes of records.
 *
 * <p>A <b>position</b> is the index of a command. All nodes apply the same commands, so it means the same on each.
 *
 * <p>Confined like its engine.
 */
public final class ChangeLog {
    /** The most changes in each ring. */
    public static final int MAX_CHANGES = 65_536;

    /** The most memory of both rings together. */
    public static final long MAX_BYTES = 32L * 1024 * 1024;

    /** The most changes of locks until one is watched here. A full ring of short-lived objects slows each garbage collection. */
    private static final int UNWATCHED_LOCK_CHANGES = 4_096;

    private static final int MAX_JUMPS = 1_024;
    private static final int MAX_LEFT_BEHIND = 128;

    private final MachineState state;
    private final int maxChanges;
    private final Topic records;
    private final Topic locks;

    /** The ranges of indices that no command had: from the key to before the value. */
    private final TreeMap<Long, Long> jumps = new TreeMap<>();

    /** The ends in this command after which a lock had waiters but no holder, by its name. */
    private final Map<String, ChangeRing.Slot> vacated = new TreeMap<>();

    /** The newest grants that have left their sessions, by token. The state no longer has their labels and actors. */
    private final TreeMap<Long, Change.Granted> leftBehind = new TreeMap<>();

    private long cursors;
    private long closedCursors;

    /** The changes of one kind, and the cursors that wait for more. */
    record Topic(ChangeRing ring, WaitingCursors waiting) {}

    ChangeLog(MachineState state, int maxChanges, long maxBytes) {
        this.state = state;
        this.maxChanges = maxChanges;
        this.records = new Topic(new ChangeRing(state.lastIndex, maxChanges, maxBytes / 2), new WaitingCursors());
        this.locks = new Topic(
                new ChangeRing(state.lastIndex, Math.min(maxChanges, UNWATCHED_LOCK_CHANGES), maxBytes / 2),
                new WaitingCursors());
    }

    /**
     * Opens a cursor.
     *
     * @param position where it continues. With 0, or a position that this engine never had, it begins with a snapshot
     * @param wake runs at the first change after the cursor has read all. It runs within a command, so it must be quick, and must use
     *     neither the engine nor a cursor
     */
    public ChangeCursor open(Selection selection, long position, Runnable wake) {
        topicOf(selection).ring.growTo(maxChanges);
        Map.Entry<Long, Long> jump = jumps.floorEntry(position);
        boolean known = position > 0 && position <= state.lastIndex && (jump == null || position >= jump.getValue());
        return new ChangeCursor(this, ++cursors, selection, known ? position : ChangeCursor.NO_POSITION, wake);
    }

    void closeCursors() {
        closedCursors = cursors;
        records.waiting.clear();
        locks.waiting.clear();
    }

    boolean serves(ChangeCursor cursor) {
        return cursor.number > closedCursors;
    }

    MachineState state() {
        return state;
    }

    Topic topicOf(Selection selection) {
        return selection.ofLocks() ? locks : records;
    }

    /** Notes skipped indices. A watcher with such a position has seen commands that an old copy of the data directory lacks. */
    void jumped(long from, long to) {
        jumps.put(from, to);
        if (jumps.size() > MAX_JUMPS) {
            jumps.pollFirstEntry();
            jumps.put(0L, jumps.pollFirstEntry().getValue());
        }
    }

    void put(RecordState record) {
        add(records, new Change.Put(new Queries(state).view(record)));
    }

    void removed(RecordState record) {
        add(records, new Change.Removed(record.key, record.endNanos <= state.nowNanos));
    }

    void granted(Claim claim) {
        add(locks, grantOf(claim));
    }

    /** Notes that a grant is about to be handed off, or to stay only for its minimum time. */
    void leavesSession(Claim claim) {
        leftBehind.putIfAbsent(claim.number, grantOf(claim));
        if (leftBehind.size() > MAX_LEFT_BEHIND) {
            leftBehind.pollFirstEntry();
        }
    }

    /** Notes that a holder or a waiter is about to leave its lock. */
    void leaves(Claim claim, EndedGrant.Cause cause) {
        LockState lock = claim.lock;
        if (claim.holds()) {
            Change.Granted former = claim.hasSession() ? null : leftBehind.remove(claim.number);
            boolean last = lock.used() == claim.permits && cause != EndedGrant.Cause.HANDED_OFF;
            ChangeRing.Slot slot = add(
                    locks,
                    new Change.Ended(
                            former == null ? grantOf(claim) : former,
                            causeOf(claim, cause),
                            claim.heldNanos(state.nowNanos),
                            last && lock.queue == null));
            if (last && lock.queue != null) {
                vacated.put(lock.name, slot);
            }
        } else if (lock.holders == null && lock.waiters() == 1) {
            // The command ends the waiters too, so none follows the last holder.
            ChangeRing.Slot slot = vacated.get(lock.name);
            if (slot != null && slot.change instanceof Change.Ended end) {
                slot.change = new Change.Ended(end.grant(), end.cause(), end.heldNanos(), true);
            }
        }
    }

    void applied() {
        vacated.clear();
    }

    private Change.Cause causeOf(Claim claim, EndedGrant.Cause cause) {
        return switch (claim.isRevoked() ? EndedGrant.Cause.REVOKED : cause) {
            case RELEASED -> Change.Cause.RELEASED;
            case HANDED_OFF -> Change.Cause.HANDED_OFF;
            case SESSION_CLOSED -> Change.Cause.SESSION_CLOSED;
            case SESSION_EXPIRED -> Change.Cause.SESSION_EXPIRED;
            case LEASE_EXPIRED ->
                claim.session == state.kept ? Change.Cause.MINIMUM_TIME_ENDED : Change.Cause.LEASE_EXPIRED;
            case REVOKED -> Change.Cause.REVOKED;
        };
    }

    Change.Granted grantOf(Claim claim) {
        return new Change.Granted(
                claim.lock.name, claim.number, claim.permits, ActorNames.shown(state.actors.of(claim)), claim.label());
    }

    private ChangeRing.Slot add(Topic topic, Change change) {
        ChangeRing.Slot slot = new ChangeRing.Slot(state.lastIndex, state.nowNanos, change);
        topic.ring.add(slot);
        topic.waiting.wake(change.name());
        return slot;
    }
}
