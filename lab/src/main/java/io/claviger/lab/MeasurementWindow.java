package io.claviger.lab;

/**
 * The time window of a measurement, on the clock of {@link System#nanoTime()}. Each cycle counts in the window in which it ends, so the
 * errors at both edges cancel out.
 */
public record MeasurementWindow(long fromNanos, long toNanos) {

    public static MeasurementWindow after(long settleMillis, long measureMillis) {
        long from = System.nanoTime() + settleMillis * 1_000_000;
        return new MeasurementWindow(from, from + measureMillis * 1_000_000);
    }

    public boolean contains(long nanos) {
        return nanos - fromNanos >= 0 && nanos - toNanos < 0;
    }

    public boolean hasEnded(long nanos) {
        return nanos - toNanos >= 0;
    }

    public double seconds() {
        return (toNanos - fromNanos) / 1e9;
    }
}
