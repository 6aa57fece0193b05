package io.claviger.engine;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks the conditions that hold after every command. A check reads the whole state. It is therefore used in tests and
 * for restored snapshots, not after every step.
 */
final class InvariantChecker {
    private final MachineState state;
    private int seen;
    private int waiting;
    private int withActor;
    private long bytes;
    private long replyBytes;
    private final Map<String, Long> bytesOfAddresses = new TreeMap<>();

    InvariantChecker(MachineState state) {
        this.state = state;
    }

    void check() {
        state.locks.forEach(this::checkLookups);
        checkContent();
    }

    /**
     * Checks everything except the lookups, which take most of the time: that each name and key leads to its own lock
     * or claim. This is enough for new tables, if each name and key was searched before it was added.
     */
    void checkContent() {
        state.sessions.forEach(session -> {
            bytes += session.bytes();
            replyBytes += MemoryAdmission.replyBytes(session);
            bytesOfAddresses.merge(session.share.address, session.bytes(), Long::sum);
        });
        state.locks.forEach(this::checkLock);
        require(bytes == state.bytes, "the memory is miscounted", state.bytes - bytes);
        require(replyBytes == state.replyBytes, "the kept replies are miscounted", state.replyBytes - replyBytes);
        require(seen == state.claims.size(), "claims in locks and claims by key differ", seen);
        int[] inSessions = {0};
        state.sessions.forEach(session -> {
            inSessions[0] += checkSession(session);
            checkShare(session.share);
        });
        inSessions[0] += checkSession(state.parking) + checkSession(state.kept);
        require(waiting == state.waiters, "waiters are miscounted in all", state.waiters);
        require(withActor == state.actors.size(), "claims with and of actors differ", withActor);
        checkRecords();
        require(inSessions[0] == seen, "claims in sessions and claims in locks differ", inSessions[0]);
    }

    private void checkLookups(LockState lock) {
        require(state.locks.find(lock.name) == lock, "a lock cannot be found by its name", lock.name);
        Consumer<Claim> lookup = claim ->
                require(state.claims.find(claim.key()) == claim, "a claim cannot be found by its key", lock.name);
        ClaimRingIterator.forEach(lock.holders, claim -> claim.lockNext, lookup);
        ClaimRingIterator.forEach(lock.queue == null ? null : lock.queue.head, claim -> claim.lockNext, lookup);
    }

    private void checkLock(LockState lock) {
        require(!lock.isIdle(), "an idle name is remembered (L8)", lock.name);
        bytes += MachineState.lockBytes(lock.name);
        long[] used = {0};
        long[] last = {0};
        ClaimRingIterator.forEach(lock.holders, claim -> claim.lockNext, claim -> {
            used[0] += claim.permits;
            require(claim.number > last[0] && claim.number <= state.lastToken, "tokens out of order (S3)", lock.name);
            last[0] = claim.number;
            checkClaim(claim, lock);
        });
        require(used[0] == lock.used(), "permits are miscounted (S10)", lock.name);
        require(lock.used() <= lock.capacity(), "more permits than the capacity (S1)", lock.name);
        checkQueue(lock);
    }

    private void checkQueue(LockState lock) {
        int[] length = {0};
        long[] last = {0};
        Claim head = lock.queue == null ? null : lock.queue.head;
        ClaimRingIterator.forEach(head, claim -> claim.lockNext, claim -> {
            length[0]++;
            require(claim.number < last[0] && -claim.number <= state.lastIndex, "queue out of order (L2)", lock.name);
            last[0] = claim.number;
            checkClaim(claim, lock);
        });
        require(length[0] == lock.waiters(), "waiters are miscounted", lock.name);
        require(head == null || !lock.fits(head.permits), "a waiter that fits was not granted (L1)", lock.name);
    }

    private void checkClaim(Claim claim, LockState lock) {
        seen++;
        bytes += state.bytesOf(claim);
        bytesOfAddresses.merge(claim.session.share.address, state.bytesWithName(claim), Long::sum);
        require(claim.lock == lock, "a claim in the wrong lock", lock.name);
        waiting += claim.waits() ? 1 : 0;
        withActor += claim.hasActor() ? 1 : 0;
        require(claim.hasActor() != state.actors.of(claim).isEmpty(), "a claim of an unknown actor", lock.name);
        require(
                state.sessions.find(claim.session.id) == claim.session || !claim.hasSession(),
                "a claim of a session that has ended (S5)",
                lock.name);
        require(
                claim.hasSession() || (claim.holds() && claim.leaseNanos > 0 && !claim.isRevoked()),
                "a claim without a session that waits, is revoked or never ends",
                lock.name);
        checkDeadline(claim);
    }

    private void checkRecords() {
        long bytes = 0;
        for (RecordState record : state.records.all()) {
            bytes += record.size();
            require(record.version <= state.lastIndex, "a record from the future", record.key);
            require(state.records.find(record.key) == record, "a record cannot be found by its key", record.key);
            checkDeadline(record);
        }
        require(bytes == state.records.bytes(), "the bytes of records are miscounted", bytes);
    }

    private int checkSession(SessionState session) {
        int[] claims = {0};
        ClaimRingIterator.forEach(session.claims, claim -> claim.sessionNext, claim -> {
            claims[0]++;
            require(claim.session == session, "a claim in the wrong session", session.id);
        });
        require(claims[0] == session.claimCount, "claims are miscounted", session.id);
        checkDeadline(session);
        return claims[0];
    }

    private void checkShare(AddressMemoryShare share) {
        require(state.shareOf(share.address) == share, "an address has two shares", share.address);
        require(
                bytesOfAddresses.getOrDefault(share.address, 0L) == share.bytes,
                "the memory is miscounted of",
                share.address);
    }

    private void checkDeadline(Expirable expirable) {
        boolean ends = expirable.deadlineNanos() != Long.MAX_VALUE;
        require(
                ends ? state.deadlines.isArmedInTime(expirable) : expirable.heapSlot == Expirable.NOT_ARMED,
                "a deadline that nobody watches, or a watch without a deadline",
                expirable.heapSlot);
    }

    private static void require(boolean holds, String invariant, @Nullable Object location) {
        if (!holds) {
            throw new IllegalStateException(invariant + ": " + location);
        }
    }
}
