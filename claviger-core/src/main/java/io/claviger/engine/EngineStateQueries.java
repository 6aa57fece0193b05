package io.claviger.engine;

import io.claviger.engine.LockView.ClaimView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/** Reads the state of the engine without changing it. */
final class EngineStateQueries {
    private static final long NANOS_PER_SECOND = 1_000_000_000L;

    private final MachineState state;

    EngineStateQueries(MachineState state) {
        this.state = state;
    }

    @Nullable
    LockView lock(String name, int maxHolders, int maxWaiters) {
        LockState lock = state.locks.find(name);
        return lock == null ? null : view(lock, maxHolders, maxWaiters);
    }

    List<SessionClaim> claims(long session, int limit) {
        SessionState live = state.sessions.find(session);
        Claim first = live == null ? null : live.claims;
        List<SessionClaim> oldest = new ArrayList<>();
        for (Claim claim = first; claim != null && oldest.size() < limit; ) {
            oldest.add(new SessionClaim(claim.lock.name, claim.holds()));
            claim = claim.sessionNext == first ? null : claim.sessionNext;
        }
        return oldest;
    }

    List<ClaimView> holders(String name, int limit) {
        LockState lock = state.locks.find(name);
        return lock == null ? List.of() : holders(lock, limit);
    }

    private List<ClaimView> holders(LockState lock, int limit) {
        Claim first = lock.holders;
        List<ClaimView> oldest = new ArrayList<>();
        for (Claim holder = first; holder != null && oldest.size() < limit; ) {
            oldest.add(view(holder));
            holder = holder.lockNext == first ? null : holder.lockNext;
        }
        return oldest;
    }

    PageSearch<LockView> locks(
            String prefix, String after, KeyFilter<String> names, int limit, int maxHolders, int maxWaiters) {
        return new PageSearch<>(
                IncrementalScan.ofNames(state.sortedLocks, prefix, after, names),
                limit,
                lock -> view(lock, maxHolders, maxWaiters));
    }

    PageSearch<SessionView> sessions(long after, int limit) {
        return new PageSearch<>(
                new IncrementalScan<>(state.sortedSessions, KeyFilter.all(), after, false), limit, this::view);
    }

    Optional<SessionView> sessionWithMostClaims() {
        return state.sessions.copy().stream()
                .max(Comparator.<SessionState>comparingInt(session -> session.claimCount)
                        .thenComparing(session -> session.id, Comparator.reverseOrder()))
                .map(this::view);
    }

    List<SessionView> sessions() {
        List<SessionState> all = state.sessions.copy();
        all.sort(Comparator.comparingLong(session -> session.id));
        return all.stream().map(this::view).toList();
    }

    @Nullable
    RecordView record(String key) {
        RecordState record = state.records.find(key);
        return record == null ? null : view(record);
    }

    PageSearch<RecordView> records(String prefix, String after, KeyFilter<String> keys, int limit) {
        return new PageSearch<>(IncrementalScan.ofNames(state.records, prefix, after, keys), limit, this::view);
    }

    OptionalInt position(OwnerKey key) {
        Claim claim = state.claims.find(key);
        if (claim == null || !claim.waits() || claim.lock.queue == null) {
            return OptionalInt.empty();
        }
        int position = 1;
        for (Claim other = claim.lock.queue.head; other != claim && other != null; other = other.lockNext) {
            position++;
        }
        return OptionalInt.of(position);
    }

    List<Event.Wait> suspectedCycle(String name) {
        LockState lock = state.locks.find(name);
        if (lock == null || lock.queue == null) {
            return List.of();
        }
        Claim head = lock.queue.head;
        Claim newest = head.lockPrevious;
        // A stuck waiter blocks all waiters behind it, so start with the newest. That search may reach its limit; then
        // start with the oldest.
        List<Event.Wait> cycle =
                newest == null ? List.of() : DeadlockSearch.amongSessions(state).cycleFrom(newest);
        return cycle.isEmpty() ? DeadlockSearch.amongSessions(state).cycleFrom(head) : cycle;
    }

    private LockView view(LockState lock, int maxHolders, int maxWaiters) {
        List<ClaimView> waiters = new ArrayList<>();
        Claim waiter = lock.queue == null ? null : lock.queue.head;
        for (int i = 0; i < Math.min(maxWaiters, lock.waiters()) && waiter != null; i++) {
            waiters.add(view(waiter));
            waiter = waiter.lockNext;
        }
        return new LockView(
                lock.name,
                lock.capacity(),
                lock.capacity() - lock.used(),
                holders(lock, maxHolders),
                waiters,
                lock.waiters());
    }

    ClaimLookupResult lookupResult(Claim claim) {
        return new ClaimLookupResult(claim.lock.name, claim.leaseNanos, view(claim));
    }

    private ClaimView view(Claim claim) {
        long deadline = claim.deadlineNanos();
        return new ClaimView(
                claim.key(),
                claim.session.id,
                claim.label(),
                claim.permits,
                Math.max(0, claim.number),
                seconds(claim),
                left(deadline),
                claim.isRevoked(),
                ActorNameQualifier.unqualify(state.actors.of(claim)),
                claim.session == state.parking,
                claim.session == state.kept);
    }

    private long seconds(Claim claim) {
        return Math.max(0, state.queryNanos / NANOS_PER_SECOND - claim.sinceSeconds());
    }

    private SessionView view(SessionState session) {
        return view(session, state.queryNanos);
    }

    /** @param ageAtNanos the engine time up to which its age counts */
    SessionView view(SessionState session, long ageAtNanos) {
        return new SessionView(
                session.id,
                session.kind,
                session.label,
                session.attachment,
                ageAtNanos - session.openedNanos,
                left(session.deadlineNanos()),
                session.claimCount);
    }

    RecordView view(RecordState record) {
        return new RecordView(record.key, record.value, record.version, left(record.endNanos));
    }

    private long left(long deadlineNanos) {
        return deadlineNanos == Long.MAX_VALUE ? Long.MAX_VALUE : Math.max(0, deadlineNanos - state.queryNanos);
    }
}
