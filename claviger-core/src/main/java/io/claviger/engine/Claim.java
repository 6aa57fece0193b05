package io.claviger.engine;

import org.jspecify.annotations.Nullable;

/**
 * A request for permits, from its arrival to its end: a waiter, a grant, or first a waiter and then a grant. It is a
 * member of two rings: that of its lock (holders or queue) and that of its session. Every removal therefore takes O(1)
 * time.
 *
 * <p>Most of the memory of a held lock is its claim, so the fields are arranged to take 88 bytes.
 */
class Claim extends Expirable {
    private static final int REVOKED_BIT = 1 << 31;
    private static final int BY_KEY_BIT = 1 << 30;
    private static final int ACTOR_BIT = 1 << 29;

    /**
     * The greatest number of seconds that fits beside the marks: 17 years of engine time. Later times are stored as
     * this number.
     */
    static final int MAX_SECONDS = ACTOR_BIT - 1;

    private static final long NANOS_PER_SECOND = 1_000_000_000L;

    final LockState lock;
    SessionState session;
    final long keyHigh;
    final long keyLow;
    final int permits;

    /** The token of a grant; minus the index of the acquire command for a waiter; 0 after the end of the claim. */
    long number;

    /** The length of the lease; 0 if there is none. */
    long leaseNanos;

    /** The engine time of the last renewal of this grant alone, without the renewals of its session. */
    long renewedNanos;

    /**
     * The engine time in whole seconds at which the claim began to wait or to hold. The three highest bits are marks.
     */
    private int sinceSecondsAndMarks;

    /** The neighbours in the ring of the lock. */
    @Nullable
    Claim lockPrevious;

    @Nullable
    Claim lockNext;

    /** The neighbours in the ring of the session. */
    @Nullable
    Claim sessionPrevious;

    @Nullable
    Claim sessionNext;

    Claim(LockState lock, SessionState session, OwnerKey key, int permits, long leaseNanos) {
        this.lock = lock;
        this.session = session;
        this.keyHigh = key.high();
        this.keyLow = key.low();
        this.permits = permits;
        this.leaseNanos = leaseNanos;
    }

    /**
     * Returns the engine time until which the permits stay taken, even if the grant ends earlier; 0 if there is none.
     */
    long takenUntilNanos() {
        return 0;
    }

    /** Returns the label of the session that made the request. */
    String label() {
        return session.label;
    }

    /**
     * Returns whether the claim belongs to the session of a client. This is false after a hand-off until the adoption,
     * and while only the minimum time is still running.
     */
    boolean hasSession() {
        return session.id != 0;
    }

    boolean hasKey(OwnerKey key) {
        return keyHigh == key.high() && keyLow == key.low();
    }

    OwnerKey key() {
        return new OwnerKey(keyHigh, keyLow);
    }

    boolean holds() {
        return number > 0;
    }

    boolean waits() {
        return number < 0;
    }

    boolean isRevoked() {
        return (sinceSecondsAndMarks & REVOKED_BIT) != 0;
    }

    /** Returns whether only renewals of this claim extend its lease, and not those of its session. */
    boolean isRenewedByKey() {
        return (sinceSecondsAndMarks & BY_KEY_BIT) != 0;
    }

    void renewByKeyOnly() {
        sinceSecondsAndMarks |= BY_KEY_BIT;
    }

    /** Returns whether {@link ActorClaimIndex} has the actor of this claim. */
    boolean hasActor() {
        return (sinceSecondsAndMarks & ACTOR_BIT) != 0;
    }

    void markActor() {
        sinceSecondsAndMarks |= ACTOR_BIT;
    }

    void unmarkActor() {
        sinceSecondsAndMarks &= ~ACTOR_BIT;
    }

    int sinceSeconds() {
        return sinceSecondsAndMarks & MAX_SECONDS;
    }

    /** Stores the engine time at which the claim begins to wait or to hold. */
    void begin(long nowNanos) {
        int seconds = (int) Math.min(nowNanos / NANOS_PER_SECOND, MAX_SECONDS);
        sinceSecondsAndMarks = (sinceSecondsAndMarks & ~MAX_SECONDS) | seconds;
        renewedNanos = nowNanos;
    }

    /** Returns how long the claim has held its permits, in whole seconds if its lease was renewed by key. */
    long heldNanos(long nowNanos) {
        boolean exact = !isRevoked() && renewedNanos / NANOS_PER_SECOND == sinceSeconds();
        return Math.max(0, nowNanos - (exact ? renewedNanos : sinceSeconds() * NANOS_PER_SECOND));
    }

    /** Restores the values from a snapshot. */
    void restore(long restoredNumber, long renewed, int sinceSeconds, boolean revoked) {
        number = restoredNumber;
        renewedNanos = renewed;
        sinceSecondsAndMarks = (sinceSecondsAndMarks & ~MAX_SECONDS) | sinceSeconds | (revoked ? REVOKED_BIT : 0);
    }

    /**
     * Marks the grant as revoked. Renewals no longer extend it. It ends when its validity ends: at the earlier end of
     * its lease and its session. If neither has an end, the grant does not end by itself.
     */
    void revoke() {
        long end = Math.min(deadlineNanos(), session.deadlineNanos());
        sinceSecondsAndMarks |= REVOKED_BIT;
        if (end == Long.MAX_VALUE) {
            leaseNanos = 0;
        } else {
            leaseNanos = 1;
            renewedNanos = end - 1;
        }
    }

    /**
     * Returns the end of the lease. A renewal of the session extends every lease in it, except for revoked grants and
     * for leases that are renewed by key only.
     */
    @Override
    long deadlineNanos() {
        if (leaseNanos == 0 || !holds()) {
            return Long.MAX_VALUE;
        }
        return (isRevoked() || isRenewedByKey() ? renewedNanos : Math.max(renewedNanos, session.renewedNanos))
                + leaseNanos;
    }
}
