package io.claviger;

import io.claviger.engine.EngineLimits;
import java.time.Duration;
import java.util.Optional;

/**
 * Options that specify how a lock is held. Immutable.
 *
 * @param lease the time to live of a grant; empty if a grant lasts as long as its client
 * @param renewal how the lease is renewed
 * @param actor the job or thread that the lock is for, up to 1,024 characters. If actors wait for each other in a
 *     cycle, a request that would wait forever fails with a {@link DeadlockException}
 * @param atLeast the minimum hold time from the grant until another client can get the permits; empty for none. If the grant
 *     ends earlier, by a release, a loss or the end of its client, the permits stay taken for the rest of this time.
 *     Use it for a job that several hosts start but that must run once. Choose a time longer than the difference
 *     between the clocks of the hosts, and shorter than the time between two runs
 * @param atMost the time limit of the work, from the grant; empty for none. The holder then sees a loss with the reason
 *     {@link LossReason#EXPIRED}; see {@link LeaseLostException#isTimeLimit}. But the lock stays taken until the holder
 *     releases it, because the work may still run (SPEC O10). A hand-off ends the limit
 */
public record LockOptions(
        Optional<Duration> lease,
        Renewal renewal,
        Optional<String> actor,
        Optional<Duration> atLeast,
        Optional<Duration> atMost) {

    /** The shortest lease: 10 ms. A shorter lease could not be renewed reliably. */
    public static final Duration MIN_LEASE = Duration.ofMillis(10);

    /** The longest lease, and the longest minimum hold time: 36,500 days. */
    public static final Duration MAX_LEASE = Duration.ofDays(36_500);

    /** The defaults: a grant has no lease and lasts as long as its client. */
    public static final LockOptions DEFAULT =
            new LockOptions(Optional.empty(), Renewal.AUTOMATIC, Optional.empty(), Optional.empty(), Optional.empty());

    /** Specifies how a lease is renewed before it expires. */
    public enum Renewal {
        /** The client renews the lease in the background, three times in each length of the lease. */
        AUTOMATIC,
        /** Only {@link Lease#renew()} renews the lease. It expires if its holder makes no progress. */
        MANUAL
    }

    /**
     * Creates the options.
     *
     * @throws IllegalArgumentException if the lease is shorter than {@link #MIN_LEASE} or longer than
     *     {@link #MAX_LEASE}, if the minimum hold time or the time limit is not positive or longer than
     *     {@link #MAX_LEASE}, or if the actor is empty, too long or not well-formed Unicode
     */
    public LockOptions {
        if (lease.isPresent()
                && (lease.get().compareTo(MIN_LEASE) < 0 || lease.get().compareTo(MAX_LEASE) > 0)) {
            throw new IllegalArgumentException(
                    "a lease lasts from " + MIN_LEASE + " to " + MAX_LEASE + ", but this is " + lease.get());
        }
        if (actor.isPresent()
                && (actor.get().isEmpty() || !EngineLimits.isWellFormed(actor.get(), EngineLimits.MAX_ACTOR_LENGTH))) {
            throw new IllegalArgumentException("an actor has 1 to " + EngineLimits.MAX_ACTOR_LENGTH
                    + " characters of well-formed Unicode, but this one has "
                    + actor.get().length());
        }
        atLeast.ifPresent(time -> checkPositive("a minimum hold time", time));
        atMost.ifPresent(time -> checkPositive("the time limit 'atMost'", time));
    }

    /** Returns options with a lease that the client renews automatically. */
    public static LockOptions lease(Duration lease) {
        return new LockOptions(
                Optional.of(lease), Renewal.AUTOMATIC, Optional.empty(), Optional.empty(), Optional.empty());
    }

    /** Returns options with a lease that only {@link Lease#renew()} renews. */
    public static LockOptions manualLease(Duration lease) {
        return new LockOptions(
                Optional.of(lease), Renewal.MANUAL, Optional.empty(), Optional.empty(), Optional.empty());
    }

    /**
     * Returns options with a minimum hold time. Example: three hosts start a nightly job within a few seconds, and it runs
     * once.
     *
     * <pre>{@code
     * DistributedLock lock = client.lock("backup", LockOptions.atLeast(Duration.ofMinutes(10)));
     * boolean ran = client.tryRunLocked(
     *         lock, lease -> storage.write(data, lease.token().value()));
     * }</pre>
     */
    public static LockOptions atLeast(Duration atLeast) {
        return DEFAULT.withAtLeast(atLeast);
    }

    /** Returns options with a time limit for the work. */
    public static LockOptions atMost(Duration atMost) {
        return DEFAULT.withAtMost(atMost);
    }

    /** Returns these options with an actor. */
    public LockOptions withActor(String name) {
        return new LockOptions(lease, renewal, Optional.of(name), atLeast, atMost);
    }

    /** Returns these options with a minimum hold time. */
    public LockOptions withAtLeast(Duration minimum) {
        return new LockOptions(lease, renewal, actor, Optional.of(minimum), atMost);
    }

    /** Returns these options with a time limit for the work. */
    public LockOptions withAtMost(Duration limit) {
        return new LockOptions(lease, renewal, actor, atLeast, Optional.of(limit));
    }

    private static void checkPositive(String subject, Duration time) {
        if (time.isNegative() || time.isZero() || time.compareTo(MAX_LEASE) > 0) {
            throw new IllegalArgumentException(
                    subject + " is positive and at most " + MAX_LEASE + ", but this is " + time);
        }
    }
}
