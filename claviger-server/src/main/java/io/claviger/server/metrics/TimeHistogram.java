package io.claviger.server.metrics;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** Counts durations in buckets, from 0.1 ms to a day. Thread-safe; recording takes some nanoseconds. */
final class TimeHistogram {
    private static final double[] STEPS = {1, 1.5, 2, 3, 4, 5, 7};
    private static final int DECADES = 9;
    private static final double MIN_NANOS = 100_000;

    /** The upper bounds of the buckets, in nanoseconds. One more bucket has everything above. */
    private static final long[] BOUNDS = bounds();

    private final AtomicLongArray counts = new AtomicLongArray(BOUNDS.length + 1);
    private final LongAdder sumNanos = new LongAdder();

    private static long[] bounds() {
        long[] bounds = new long[DECADES * STEPS.length];
        for (int i = 0; i < bounds.length; i++) {
            int decade = i / STEPS.length;
            bounds[i] = Math.round(MIN_NANOS * Math.pow(10, decade) * STEPS[i % STEPS.length]);
        }
        return bounds;
    }

    void record(long nanos) {
        int at = Arrays.binarySearch(BOUNDS, nanos);
        counts.getAndIncrement(at >= 0 ? at : -at - 1);
        sumNanos.add(nanos);
    }

    double sumSeconds() {
        return sumNanos.sum() / 1e9;
    }

    /** Returns a copy of all counts. */
    long[] counts() {
        long[] copy = new long[counts.length()];
        Arrays.setAll(copy, counts::get);
        return copy;
    }

    /** Returns the upper bound of a bucket in seconds; infinite for the last one. */
    static double boundSeconds(int bucket) {
        return bucket == BOUNDS.length ? Double.POSITIVE_INFINITY : BOUNDS[bucket] / 1e9;
    }

    /** Returns whether a bucket ends at 1 or 3 times a power of ten. A monitoring system needs only these bounds. */
    static boolean isRound(int bucket) {
        return bucket == BOUNDS.length || bucket % STEPS.length == 0 || bucket % STEPS.length == 3;
    }

    /**
     * Estimates a quantile in milliseconds.
     *
     * @param counts counts of this class, or the difference between two of them
     * @param quantile the fraction of all values that is at most as great, such as 0.99
     * @return the quantile; null if there are no values
     */
    static @Nullable Double quantileMillis(long[] counts, double quantile) {
        long all = Arrays.stream(counts).sum();
        double left = quantile * all;
        for (int i = 0; i < counts.length && all > 0; i++) {
            if (left <= counts[i]) {
                double from = i == 0 ? 0 : BOUNDS[i - 1];
                double to = i == BOUNDS.length ? from : BOUNDS[i];
                return Math.round((from + (to - from) * left / counts[i]) / 1e4) / 1e2;
            }
            left -= counts[i];
        }
        return null;
    }
}
