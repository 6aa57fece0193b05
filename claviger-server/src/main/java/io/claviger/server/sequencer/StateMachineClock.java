package io.claviger.server.sequencer;

import java.util.function.LongSupplier;

/**
 * The clock of the engine. It adds up the monotonic time between two readings, but at most one second for each reading.
 * So a pause of the process or of its disk does not end a lease that a client tried to renew during the pause.
 *
 * <p>Thread-safe.
 */
public final class StateMachineClock {
    /** The maximum time that one reading can add: 1 s. */
    static final long MAX_STEP_NANOS = 1_000_000_000L;

    private final LongSupplier monotonic;
    private long readNanos;
    private long nowNanos;

    /**
     * Creates a clock.
     *
     * @param monotonic the monotonic time in nanoseconds
     * @param startNanos the engine's time at this moment
     */
    public StateMachineClock(LongSupplier monotonic, long startNanos) {
        this.monotonic = monotonic;
        this.readNanos = monotonic.getAsLong();
        this.nowNanos = startNanos;
    }

    /** Reads the clock and returns the engine's time. */
    public synchronized long nowNanos() {
        long read = monotonic.getAsLong();
        nowNanos += step(read);
        readNanos = read;
        return nowNanos;
    }

    /** Returns the time that {@link #nowNanos()} would return now, without counting as a reading. */
    public synchronized long peekNanos() {
        return nowNanos + step(monotonic.getAsLong());
    }

    private long step(long read) {
        return Math.min(Math.max(0, read - readNanos), MAX_STEP_NANOS);
    }
}
