package io.claviger.engine;

import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The newest changes of an engine, for watches. It is not a part of the state: no result and no snapshot depends on it,
 * and a restored engine begins without one. Records and locks have a ring each, so busy locks cannot displace the changes of records.
 *
 * <p>A <b>position</b> is the index of a command. All nodes apply the same commands, so it means the same on each.
 *
 * <p>Confined to the engine's thread.
 */
public final class ChangeLog {
    /** The maximum number of changes in each ring. */
    public static final int MAX_CHANGES = 65_536;

    /** The maximum memory of both rings together. */
    public static final long MAX_BYTES = 32L * 1024 * 1024;

    /**
     * The maximum number of lock changes while no lock has been watched on this engine. A full ring of short-lived
     * objects slows each garbage collection.
     */
    private static final int UNWATCHED_LOCK_CHANGES = 4_096;

    private static final int MAX_JUMPS = 1_024;
    private static final int MAX_GRANTS_WITHOUT_SESSION = 128;

    private final MachineState state;
    private final int maxChanges;
    private final ChangeTopic records;
    private final ChangeTopic locks;

    /** The ranges of indices that no command had: from the key (inclusive) to the value (exclusive). */
    private final TreeMap<Long, Long> jumps = new TreeMap<>();

    /** The grants whose end in this command left a lock with waiters but no holder, by the name of the lock. */
    private final Map<String, ChangeRingBuffer.ChangeSlot> vacated = new TreeMap<>();

    /** The newest grants that have left their sessions, by token. The state no longer has their labels and actors. */
    private final TreeMap<Long, WatchedChange.Granted> grantsWithoutSession = new TreeMap<>();

    /**
     * The tokens of the reservations of which no watch knows. Their adopters follow within a round trip. Only a log that
     * serves the watches can tell that, because the snapshot of another process may have listed one.
     */
    private final Set<Long> hidden = new TreeSet<>();

    private long cursors;
    private long closedCursors;

    /** The changes of one kind, and the cursors that wait for more. */
    record ChangeTopic(ChangeRingBuffer ring, WaitingWatchIndex waiting) {}

    ChangeLog(MachineState state, int maxChanges, long maxBytes) {
        this.state = state;
        this.maxChanges = maxChanges;
        this.records = new ChangeTopic(
                new ChangeRingBuffer(state.lastIndex, maxChanges, maxBytes / 2), new WaitingWatchIndex());
        this.locks = new ChangeTopic(
                new ChangeRingBuffer(state.lastIndex, Math.min(maxChanges, UNWATCHED_LOCK_CHANGES), maxBytes / 2),
                new WaitingWatchIndex());
    }

    /**
     * Opens a cursor.
     *
     * @param position where it continues. With 0, or a position that this engine never had, it begins with a snapshot
     * @param wakeUp runs at the first change after the cursor has read all. It runs within a command, so it must be quick, and must use
     *     neither the engine nor a cursor
     */
    public ChangeCursor open(WatchSelection selection, long position, Runnable wakeUp) {
        topicOf(selection).ring.growTo(maxChanges);
        Map.Entry<Long, Long> jump = jumps.floorEntry(position);
        boolean known = position > 0 && position <= state.lastIndex && (jump == null || position >= jump.getValue());
        return new ChangeCursor(this, ++cursors, selection, known ? position : ChangeCursor.NO_POSITION, wakeUp);
    }

    void closeCursors() {
        closedCursors = cursors;
        hidden.clear();
        records.waiting.clear();
        locks.waiting.clear();
    }

    boolean serves(ChangeCursor cursor) {
        return cursor.number > closedCursors;
    }

    MachineState state() {
        return state;
    }

    ChangeTopic topicOf(WatchSelection selection) {
        return selection.watchesLocks() ? locks : records;
    }

    /**
     * Records skipped indices. A watcher with such a position has seen commands that an old copy of the data directory
     * lacks.
     */
    void jumped(long from, long to) {
        jumps.put(from, to);
        if (jumps.size() > MAX_JUMPS) {
            jumps.pollFirstEntry();
            jumps.put(0L, jumps.pollFirstEntry().getValue());
        }
    }

    void put(RecordState record) {
        add(records, new WatchedChange.Put(new EngineStateQueries(state).view(record)));
    }

    void removed(RecordState record) {
        add(records, new WatchedChange.Removed(record.key, record.endNanos <= state.nowNanos));
    }

    void granted(Claim claim) {
        if (claim.session.isAuxiliary() && cursors > closedCursors) {
            hidden.add(claim.number);
        } else {
            add(locks, grantOf(claim));
        }
    }

    /** Records the grant of a reservation after all, because no adopter takes its place. */
    void reveal(Claim claim) {
        if (!hidden.isEmpty() && hidden.remove(claim.number)) {
            add(locks, Objects.requireNonNullElseGet(grantsWithoutSession.get(claim.number), () -> grantOf(claim)));
        }
    }

    /** Returns a holder for a snapshot. That shows a reservation too, since its lock is taken, so its end must follow. */
    WatchedChange.Granted listed(Claim holder) {
        hidden.remove(holder.number);
        return grantOf(holder);
    }

    /** Records that a grant is about to be handed off, or to stay only for its minimum time. */
    void leavesSession(Claim claim) {
        grantsWithoutSession.putIfAbsent(claim.number, grantOf(claim));
        if (grantsWithoutSession.size() > MAX_GRANTS_WITHOUT_SESSION) {
            grantsWithoutSession.pollFirstEntry();
        }
    }

    /** Records that a holder or a waiter is about to leave its lock. */
    void leaves(Claim claim, EndedGrant.Cause cause) {
        LockState lock = claim.lock;
        if (claim.holds() && cause == EndedGrant.Cause.HANDED_OFF && hidden.remove(claim.number)) {
            grantsWithoutSession.remove(claim.number);
        } else if (claim.holds()) {
            reveal(claim);
            WatchedChange.Granted former = claim.hasSession() ? null : grantsWithoutSession.remove(claim.number);
            boolean last = lock.used() == claim.permits && cause != EndedGrant.Cause.HANDED_OFF;
            ChangeRingBuffer.ChangeSlot slot = add(
                    locks,
                    new WatchedChange.Ended(
                            former == null ? grantOf(claim) : former,
                            causeOf(claim, cause),
                            claim.heldNanos(state.nowNanos),
                            last && lock.queue == null));
            if (last && lock.queue != null) {
                vacated.put(lock.name, slot);
            }
        } else if (lock.holders == null && lock.waiters() == 1) {
            // The command ends the waiters too, so none follows the last holder.
            ChangeRingBuffer.ChangeSlot slot = vacated.get(lock.name);
            if (slot != null && slot.change instanceof WatchedChange.Ended end) {
                slot.change = new WatchedChange.Ended(end.grant(), end.cause(), end.heldNanos(), true);
            }
        }
    }

    void applied() {
        vacated.clear();
    }

    private WatchedChange.Cause causeOf(Claim claim, EndedGrant.Cause cause) {
        return switch (claim.isRevoked() ? EndedGrant.Cause.REVOKED : cause) {
            case RELEASED -> WatchedChange.Cause.RELEASED;
            case HANDED_OFF -> WatchedChange.Cause.HANDED_OFF;
            case SESSION_CLOSED -> WatchedChange.Cause.SESSION_CLOSED;
            case SESSION_EXPIRED -> WatchedChange.Cause.SESSION_EXPIRED;
            case LEASE_EXPIRED ->
                claim.session == state.kept
                        ? WatchedChange.Cause.MINIMUM_TIME_ENDED
                        : WatchedChange.Cause.LEASE_EXPIRED;
            case REVOKED -> WatchedChange.Cause.REVOKED;
        };
    }

    WatchedChange.Granted grantOf(Claim claim) {
        return new WatchedChange.Granted(
                claim.lock.name,
                claim.number,
                claim.permits,
                ActorNameQualifier.unqualify(state.actors.of(claim)),
                claim.label());
    }

    private ChangeRingBuffer.ChangeSlot add(ChangeTopic topic, WatchedChange change) {
        ChangeRingBuffer.ChangeSlot slot = new ChangeRingBuffer.ChangeSlot(state.lastIndex, state.nowNanos, change);
        topic.ring.add(slot);
        topic.waiting.wake(change.name());
        return slot;
    }
}
