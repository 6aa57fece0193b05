package io.claviger.dynamodb.items;

import io.claviger.LockOptions;
import java.time.Duration;

/**
 * A grant as the next write will store it in its item.
 *
 * @param slot the key of the grant within the item; empty = the grant is the whole item, which is for names with one
 *     permit
 * @param version new for every write, so that the client recognises a write whose response was lost
 * @param leaseNanos how long another client must see the version unchanged before it may take the grant away; 0 = the
 *     grant has ended, and only its minimum time still runs
 * @param label the holder, in words for people; empty while the grant is handed off
 * @param actor the job or thread that the lock is for; empty = not given
 * @param takenUntilMillis the end of the minimum time by the wall clock; 0 = there is none, or it is already in the
 *     item
 * @param leaseEndsMillis the end of the lease in DynamoDB's time; 0 = unknown
 */
public record Claim(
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

    /**
     * Checks the length of a lease.
     *
     * @throws IllegalArgumentException if a table does not support it
     */
    public static void checkLease(Duration length) {
        if (length.compareTo(MIN_LEASE) < 0 || length.compareTo(LockOptions.MAX_LEASE) > 0) {
            throw new IllegalArgumentException("a lease in a DynamoDB table lasts from " + Seconds.inWords(MIN_LEASE)
                    + " to " + Seconds.inWords(LockOptions.MAX_LEASE) + ", but this is " + Seconds.inWords(length));
        }
    }

    boolean is(StoredGrant grant) {
        return slot.equals(grant.slot()) && version.equals(grant.version());
    }

    /** Returns the same grant with another end of its minimum time. */
    public Claim takenUntil(long millis) {
        return new Claim(name, slot, version, permits, capacity, leaseNanos, label, actor, millis, leaseEndsMillis);
    }

    /** Returns the same grant under another version. */
    Claim underVersion(String other) {
        return new Claim(
                name, slot, other, permits, capacity, leaseNanos, label, actor, takenUntilMillis, leaseEndsMillis);
    }

    /** Returns the same grant with another end of its lease. */
    public Claim endingAt(long millis) {
        return new Claim(name, slot, version, permits, capacity, leaseNanos, label, actor, takenUntilMillis, millis);
    }

    /** Returns the same grant with another length of its lease. */
    public Claim lasting(long nanos) {
        return new Claim(name, slot, version, permits, capacity, nanos, label, actor, takenUntilMillis, 0);
    }

    /** Returns the same grant after a renewal. */
    public Claim renewed(String next) {
        return changed(next, leaseNanos, label, actor);
    }

    /** Returns the same grant, parked under a ticket until another process adopts it. */
    public Claim handedOff(String ticket, long adoptableNanos) {
        return changed(ticket, adoptableNanos, "", "");
    }

    /** Returns the same grant without a holder, while its minimum time runs on. */
    public Claim ended(String next) {
        return changed(next, 0, label, "");
    }

    private Claim changed(String next, long lease, String host, String who) {
        return new Claim(name, slot, next, permits, capacity, lease, host, who, takenUntilMillis, 0);
    }
}
