package io.claviger.kv;

import io.claviger.LockOptions;
import java.time.Duration;
import java.util.Optional;

/**
 * Options for writing a record. Immutable.
 *
 * @param timeToLive the time after which the record expires; empty if it never expires. Backends that count in seconds
 *     round up
 */
public record PutOptions(Optional<Duration> timeToLive) {
    /** The longest time to live: 36,500 days, the same as for a lease. */
    public static final Duration MAX_TIME_TO_LIVE = LockOptions.MAX_LEASE;

    /** The defaults: a record has no time to live and stays until it is deleted, so no data expires by accident. */
    public static final PutOptions DEFAULT = new PutOptions(Optional.empty());

    /**
     * Creates the options.
     *
     * @throws IllegalArgumentException if the time to live is not positive, or longer than {@link #MAX_TIME_TO_LIVE}
     */
    public PutOptions {
        if (timeToLive.isPresent()
                && (timeToLive.get().isNegative()
                        || timeToLive.get().isZero()
                        || timeToLive.get().compareTo(MAX_TIME_TO_LIVE) > 0)) {
            throw new IllegalArgumentException("a record's time to live is above 0 and up to " + MAX_TIME_TO_LIVE
                    + ", but this is " + timeToLive.get());
        }
    }

    /** Returns options with a time to live. */
    public static PutOptions timeToLive(Duration length) {
        return new PutOptions(Optional.of(length));
    }
}
