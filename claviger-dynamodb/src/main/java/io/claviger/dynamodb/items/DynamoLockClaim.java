package io.claviger.dynamodb.items;

import io.claviger.LockOptions;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * A grant as the next write will store it in its item.
 *
 * @param slot the key of the grant within the item; empty = the grant is the whole item, which is for names with one
 *     permit
 * @param version new for every write, so that the client recognises a write whose response was lost
 * @param leaseNanos how long another client must see the version unchanged before it may remove the grant; 0 = the
 *     grant has ended, and only its minimum hold time still runs
 * @param label the holder, as text for people; empty while the grant is handed off
 * @param actor the job or thread that the lock is for; empty = not given
 * @param takenUntilMillis the end of the minimum hold time by the wall clock; 0 = there is none, or it is already in
 *     the item
 * @param leaseEndsMillis the end of the lease in DynamoDB's time; 0 = unknown
 */
public record DynamoLockClaim(
        String name,
        String slot,
        String version,
        int permits,
        int capacity,
        long leaseNanos,
        String label,
        String actor,
        long takenUntilMillis,
        long leaseEndsMillis) {
    /** The shortest lease in a table: 200 ms. */
    public static final Duration MIN_LEASE = Duration.ofMillis(200);

    private static final long CLOCK_ERROR_MILLIS = 2_000;

    /**
     * Checks the length of a lease.
     *
     * @throws IllegalArgumentException if a table does not support it
     */
    public static void checkLease(Duration length) {
        if (length.compareTo(MIN_LEASE) < 0 || length.compareTo(LockOptions.MAX_LEASE) > 0) {
            throw new IllegalArgumentException("a lease in a DynamoDB table lasts from "
                    + SecondsConverter.format(MIN_LEASE) + " to " + SecondsConverter.format(LockOptions.MAX_LEASE)
                    + ", but this is " + SecondsConverter.format(length));
        }
    }

    /**
     * Returns the time in milliseconds, which tokens follow. It is the client's own, unless that is not DynamoDB's, which
     * is known only to a second or two.
     */
    public long clockMillis(long ownMillis) {
        long latest = leaseEndsMillis - TimeUnit.NANOSECONDS.toMillis(leaseNanos);
        return leaseEndsMillis == 0 ? ownMillis : Math.max(latest - CLOCK_ERROR_MILLIS, Math.min(latest, ownMillis));
    }

    boolean matches(StoredGrant grant) {
        return slot.equals(grant.slot()) && version.equals(grant.version());
    }

    /** Returns the same grant with another end of its minimum hold time. */
    public DynamoLockClaim takenUntil(long millis) {
        return new DynamoLockClaim(
                name, slot, version, permits, capacity, leaseNanos, label, actor, millis, leaseEndsMillis);
    }

    /** Returns the same grant under another version. */
    DynamoLockClaim withVersion(String other) {
        return new DynamoLockClaim(
                name, slot, other, permits, capacity, leaseNanos, label, actor, takenUntilMillis, leaseEndsMillis);
    }

    /** Returns the same grant with another end of its lease. */
    public DynamoLockClaim endingAt(long millis) {
        return new DynamoLockClaim(
                name, slot, version, permits, capacity, leaseNanos, label, actor, takenUntilMillis, millis);
    }

    /** Returns the same grant with another length of its lease. */
    public DynamoLockClaim withLease(long nanos) {
        return new DynamoLockClaim(name, slot, version, permits, capacity, nanos, label, actor, takenUntilMillis, 0);
    }

    /** Returns the same grant after a renewal. */
    public DynamoLockClaim renewed(String next) {
        return changed(next, leaseNanos, label, actor);
    }

    /** Returns the same grant, parked under a ticket until another process adopts it. */
    public DynamoLockClaim handedOff(String ticket, long adoptableNanos) {
        return changed(ticket, adoptableNanos, "", "");
    }

    /** Returns the same grant without a holder, while its minimum hold time runs on. */
    public DynamoLockClaim ended(String next) {
        return changed(next, 0, label, "");
    }

    private DynamoLockClaim changed(String next, long lease, String host, String newActor) {
        return new DynamoLockClaim(name, slot, next, permits, capacity, lease, host, newActor, takenUntilMillis, 0);
    }
}
