package io.claviger.engine;

import java.util.ArrayList;
import java.util.List;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A view of the sessions, claims, records and memory that clients hold in an engine, so that a server can check
 * permissions and limits before it logs a command. Changes no state. Confined to the engine's thread.
 *
 * <p>An address is that of {@link Command.OpenSession}.
 */
public final class ClientHoldingsView {
    private final MachineState state;

    /**
     * A waiting request.
     *
     * @param withdrawal the command that withdraws it
     */
    public record Waiter(String name, Command.Withdraw withdrawal) {}

    ClientHoldingsView(MachineState state) {
        this.state = state;
    }

    /** Returns the address of a session; empty if it has none, or does not exist. */
    public String addressOf(long session) {
        SessionState live = state.sessions.find(session);
        return live == null ? "" : live.share.address;
    }

    /** Returns the name that a key holds or waits for; null if the key is not in use. */
    public @Nullable String nameOf(OwnerKey key) {
        Claim claim = state.claims.find(key);
        return claim == null ? null : claim.lock.name;
    }

    /** Returns the session in which a key holds or waits; 0 if there is none. */
    public long sessionOf(OwnerKey key) {
        Claim claim = state.claims.find(key);
        return claim == null ? 0 : claim.session.id;
    }

    /** Returns the session of the grant that a guard names; 0 if there is none. */
    public long sessionOf(RecordWriteGuard guard) {
        Claim holder = RecordWriteApplier.holder(state, guard);
        return holder == null ? 0 : holder.session.id;
    }

    /** Returns whether a key holds a grant that its release would free, because no minimum time is running. */
    public boolean endsWithRelease(OwnerKey key) {
        Claim claim = state.claims.find(key);
        return claim != null && claim.holds() && claim.takenUntilNanos() <= state.nowNanos;
    }

    /** Returns the waiting requests of a session. Takes O(its grants and waiters) time. */
    public List<Waiter> waiters(long session) {
        SessionState live = state.sessions.find(session);
        List<Waiter> waiters = new ArrayList<>();
        if (live != null) {
            Origin origin = new Origin(session, live.attachment, 0, 0);
            ClaimRingIterator.forEach(live.claims, claim -> claim.sessionNext, claim -> {
                if (claim.waits()) {
                    waiters.add(new Waiter(claim.lock.name, new Command.Withdraw(origin, claim.key())));
                }
            });
        }
        return waiters;
    }

    /** Returns the number of sessions of an address, without its {@link #writes}. */
    public int sessions(String address) {
        return state.shareOf(address).sessions - writes(address);
    }

    /** Returns the number of sessions of an address that only keep the reply to a write. */
    public int writes(String address) {
        return state.shareOf(address).writes;
    }

    /** Returns how many more sessions the engine can have. */
    public int freeSessions() {
        return EngineLimits.MAX_SESSIONS - state.sessions.size();
    }

    /** Returns the memory of the sessions of an address, with their grants and waiters. */
    public long bytes(String address) {
        return MemoryAdmission.bytesOf(state.shareOf(address));
    }

    /** Returns the free memory for locks, sessions and records. */
    public long freeBytes() {
        return new MemoryAdmission(state).freeBytes();
    }

    /** Returns the number of sessions of several addresses. Takes O(addresses) time. */
    public int sessions(Predicate<String> addresses) {
        return state.shares().stream()
                .filter(share -> addresses.test(share.address))
                .mapToInt(share -> share.sessions - share.writes)
                .sum();
    }

    /** Returns the number of grants and waiters in the sessions of an address. */
    public int claims(String address) {
        return state.shareOf(address).claims;
    }

    /** Returns the number of grants and waiters in the sessions of several addresses. Takes O(addresses) time. */
    public int claims(Predicate<String> addresses) {
        return state.shares().stream()
                .filter(share -> addresses.test(share.address))
                .mapToInt(share -> share.claims)
                .sum();
    }

    /** Returns the number of grants without a session: those that are parked, or last for their minimum time. */
    public int grantsWithoutSession() {
        return state.parking.claimCount + state.kept.claimCount;
    }

    /** Returns the number of grants without a session on some names. Takes O(all such grants) time. */
    public int grantsWithoutSession(Predicate<String> names) {
        int[] count = {0};
        forEachWithoutSession((name, bytes) -> count[0] += names.test(name) ? 1 : 0);
        return count[0];
    }

    /** Passes the name and the memory of each grant without a session. */
    public void forEachWithoutSession(ObjLongConsumer<String> action) {
        for (SessionState holder : List.of(state.parking, state.kept)) {
            ClaimRingIterator.forEach(
                    holder.claims,
                    claim -> claim.sessionNext,
                    claim -> action.accept(claim.lock.name, state.bytesWithName(claim)));
        }
    }

    /** Returns the memory of the grants without a session. The engine accepts more of them while as much is free. */
    public long bytesWithoutSession() {
        return state.parking.share.bytes + state.kept.share.bytes;
    }

    /** Returns the number and the memory of all records. */
    public RecordUsage records() {
        return new RecordUsage(state.records.size(), state.records.bytes());
    }

    /** Returns the number and the memory of the records that the limits still allow. */
    public RecordUsage freeRecords() {
        return new RecordUsage(EngineLimits.MAX_RECORDS, state.maxRecordBytes).minus(records());
    }

    /** Returns the memory of a record, as in {@link EngineLimits#MAX_RECORD_BYTES}; 0 if it does not exist. */
    public long recordBytes(String key) {
        RecordState record = state.records.find(key);
        return record == null ? 0 : record.size();
    }

    /** Returns the memory of the record that a command writes. */
    public static long recordBytes(Command.PutRecord put) {
        return RecordState.size(put.key(), put.value());
    }

    /**
     * Returns the number and the memory of all records with a prefix. The first call for a prefix reads these records.
     * The engine then keeps the sum current until {@link #clearPrefixSums()}.
     */
    public RecordUsage recordsUnder(String prefix) {
        return state.records.under(prefix);
    }

    /** Frees the sums of {@link #recordsUnder}. */
    public void clearPrefixSums() {
        state.records.clearPrefixSums();
    }
}
