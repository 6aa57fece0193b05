package io.claviger.server.metrics;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Keeps the grant rates and the latencies of the last minutes, second by second, for charts. Thread-safe. */
public final class LockRateTimeSeries {
    /** How many seconds are kept: 5 minutes. */
    public static final int SECONDS = 300;

    /** How many seconds a quantile covers, because a single second may have few grants. */
    private static final int WINDOW = 10;

    private final LockMetrics metrics;
    private final ArrayDeque<RateSample> seconds = new ArrayDeque<>();
    private final ArrayDeque<CounterSnapshot> window = new ArrayDeque<>();

    /**
     * The figures of one second.
     *
     * @param timeMillis the end of the second, in milliseconds since 1970
     * @param grants the number of grants
     * @param handOffs the number of grants to clients that had waited
     * @param waitP50 how long the requests of the last 10 seconds waited, in milliseconds; null if there were none
     * @param holdP50 how long the locks that were released in the last 10 seconds had been held
     * @param confirmP50 how long changes took in the last 10 seconds until they were confirmed; null if nothing is on disk
     */
    public record RateSample(
            long timeMillis,
            long grants,
            long handOffs,
            @Nullable Double waitP50,
            @Nullable Double waitP99,
            @Nullable Double holdP50,
            @Nullable Double holdP99,
            @Nullable Double confirmP50,
            @Nullable Double confirmP99) {}

    /** The counters at the end of a second. */
    private static final class CounterSnapshot {
        final long[] waits;
        final long[] holds;
        final long[] confirmations;
        final long handOffs;

        CounterSnapshot(LockMetrics metrics) {
            waits = metrics.waits.counts();
            holds = metrics.holds.counts();
            confirmations = metrics.confirmations.counts();
            handOffs = metrics.handOffs.sum();
        }
    }

    LockRateTimeSeries(LockMetrics metrics) {
        this.metrics = metrics;
        window.add(new CounterSnapshot(metrics));
    }

    /** Ends a second. Must be called once a second. */
    public synchronized void tick(long nowMillis) {
        CounterSnapshot now = new CounterSnapshot(metrics);
        CounterSnapshot last = window.getLast();
        CounterSnapshot first = window.getFirst();
        long[] waits = difference(now.waits, first.waits);
        long[] holds = difference(now.holds, first.holds);
        long[] confirmations = difference(now.confirmations, first.confirmations);
        add(
                seconds,
                SECONDS,
                new RateSample(
                        nowMillis,
                        sum(now.waits) - sum(last.waits),
                        now.handOffs - last.handOffs,
                        TimeHistogram.quantileMillis(waits, 0.5),
                        TimeHistogram.quantileMillis(waits, 0.99),
                        TimeHistogram.quantileMillis(holds, 0.5),
                        TimeHistogram.quantileMillis(holds, 0.99),
                        TimeHistogram.quantileMillis(confirmations, 0.5),
                        TimeHistogram.quantileMillis(confirmations, 0.99)));
        add(window, WINDOW, now);
    }

    /** Returns the seconds that ended after a time, the oldest first. */
    public synchronized List<RateSample> after(long timeMillis) {
        return seconds.stream()
                .filter(second -> second.timeMillis() > timeMillis)
                .toList();
    }

    private static <T> void add(Deque<T> to, int limit, T element) {
        to.add(element);
        if (to.size() > limit) {
            to.remove();
        }
    }

    private static long sum(long[] counts) {
        long sum = 0;
        for (long count : counts) {
            sum += count;
        }
        return sum;
    }

    private static long[] difference(long[] later, long[] earlier) {
        long[] difference = later.clone();
        for (int i = 0; i < difference.length; i++) {
            difference[i] -= earlier[i];
        }
        return difference;
    }
}
