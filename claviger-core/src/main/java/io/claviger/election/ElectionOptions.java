package io.claviger.election;

import io.claviger.LockOptions;
import java.time.Duration;
import java.util.Optional;

/**
 * Options of a {@link LeaderElection}. Immutable.
 *
 * @param lease the time to live of a leadership, which the client renews automatically; empty if a leadership lasts as
 *     long as its client
 * @param observeEvery the interval between two polls of an observer, if the backend pushes no changes
 */
public record ElectionOptions(Optional<Duration> lease, Duration observeEvery) {

    /** The default interval between two polls of an observer: 500 ms. */
    public static final Duration DEFAULT_OBSERVE_EVERY = Duration.ofMillis(500);

    /** The shortest interval between two polls: 10 ms. */
    public static final Duration MIN_OBSERVE_EVERY = Duration.ofMillis(10);

    /** The longest interval between two polls: one day. */
    public static final Duration MAX_OBSERVE_EVERY = Duration.ofDays(1);

    /** The defaults: a leadership lasts as long as its client, and an observer polls twice a second. */
    public static final ElectionOptions DEFAULT = new ElectionOptions(Optional.empty(), DEFAULT_OBSERVE_EVERY);

    /**
     * Creates the options.
     *
     * @throws IllegalArgumentException if {@link LockOptions} does not allow the lease, or if {@code observeEvery} is
     *     shorter than {@link #MIN_OBSERVE_EVERY} or longer than {@link #MAX_OBSERVE_EVERY}
     */
    public ElectionOptions {
        lease.ifPresent(LockOptions::lease);
        if (observeEvery.compareTo(MIN_OBSERVE_EVERY) < 0 || observeEvery.compareTo(MAX_OBSERVE_EVERY) > 0) {
            throw new IllegalArgumentException("an observer looks every " + MIN_OBSERVE_EVERY + " to "
                    + MAX_OBSERVE_EVERY + ", but this is " + observeEvery);
        }
    }

    /** Returns these options with a lease. */
    public ElectionOptions withLease(Duration length) {
        return new ElectionOptions(Optional.of(length), observeEvery);
    }

    /** Returns these options with another interval between two polls. */
    public ElectionOptions withObserveEvery(Duration time) {
        return new ElectionOptions(lease, time);
    }
}
