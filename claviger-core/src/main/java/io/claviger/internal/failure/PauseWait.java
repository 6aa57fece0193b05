package io.claviger.internal.failure;

import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets one start of a scheduled job outlast the pause of MySQL or MariaDB, although it does not wait for a holder (SPEC M3).
 * Each try already repeats its statements for the connect timeout, so the caller needs no backoff. Its failures come one
 * after the other.
 */
public final class PauseWait {
    /** The time that a request may need around the end of the pause. */
    public static final Duration MARGIN = Duration.ofSeconds(5);

    private final LongSupplier clock;
    private volatile @Nullable Long endNanos;

    public PauseWait() {
        this(System::nanoTime);
    }

    PauseWait(LongSupplier clock) {
        this.clock = clock;
    }

    /** Returns whether to try again. A job waits for only one pause, because two primaries can start it again and again. */
    public boolean retriesAfter(Throwable failure) {
        Duration left = ConnectDetails.of(failure).pauseLeft();
        if (left.isZero() || Thread.currentThread().isInterrupted()) {
            return false;
        }
        Long end = endNanos;
        if (end == null) {
            endNanos = clock.getAsLong() + left.plus(MARGIN).toNanos();
            return true;
        }
        return clock.getAsLong() - end < 0;
    }
}
