package io.claviger.ldlm;

import java.time.Duration;

/** Decides when a lock with a timeout is renewed in the background. */
public enum RenewalRule {
    /** Renews when a third of the lock timeout has passed. This leaves time to retry a failed renewal. */
    EVERY_THIRD {
        @Override
        Duration interval(Duration lockTimeout) {
            return lockTimeout.dividedBy(THIRDS);
        }
    },
    /**
     * Renews as LDLM's own clients do: 30 s before the lock timeout ends, but at least 10 s after the last renewal. A
     * lock timeout of 10 s or less always expires before its renewal.
     */
    ORIGINAL {
        @Override
        Duration interval(Duration lockTimeout) {
            Duration early = lockTimeout.minus(ORIGINAL_MARGIN);
            return early.compareTo(ORIGINAL_MIN_INTERVAL) > 0 ? early : ORIGINAL_MIN_INTERVAL;
        }
    };

    private static final int THIRDS = 3;
    private static final Duration ORIGINAL_MARGIN = Duration.ofSeconds(30);
    private static final Duration ORIGINAL_MIN_INTERVAL = Duration.ofSeconds(10);

    /** Returns the time between the sending of one renewal and of the next. */
    abstract Duration interval(Duration lockTimeout);
}
