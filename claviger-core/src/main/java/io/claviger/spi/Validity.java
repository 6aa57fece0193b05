package io.claviger.spi;

/**
 * The time in which a holder may still act (S7). The server starts the lease when the request arrives. The holder counts
 * from the time of sending, and subtracts a margin. So it always stops before the server grants the lock to another.
 *
 * @param since the time at which the newest confirmed request was sent, never the time of its response
 * @param lengthNanos the length of the lease or session
 */
public record Validity(SendTime since, long lengthNanos) {
    /**
     * The margin is 2 % of the length, but at least 20 ms. Below 100 ms it is a fifth of the length. It allows for clocks
     * with different speeds, and leaves time to notify the holder first.
     */
    private static final long MARGIN_DIVISOR = 50;

    private static final long MIN_MARGIN_NANOS = 20_000_000;
    private static final long MIN_MARGIN_DIVISOR = 5;

    /** Returns the safety margin for a time to live. */
    public static long marginNanos(long lengthNanos) {
        return Math.max(lengthNanos / MARGIN_DIVISOR, Math.min(MIN_MARGIN_NANOS, lengthNanos / MIN_MARGIN_DIVISOR));
    }

    /** Returns how long the holder may still act. The result is not positive if the validity has ended. */
    public long leftNanos(TimeSource time) {
        return lengthNanos - marginNanos(lengthNanos) - since.elapsedNanos(time);
    }
}
