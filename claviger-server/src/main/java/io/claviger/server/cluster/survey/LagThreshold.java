package io.claviger.server.cluster.survey;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.LongSupplier;

/**
 * Decides which entries a healthy node must have by now. No number of entries suits both a busy and an idle cluster, so
 * the limit is a time. Thread-safe.
 */
final class LagThreshold {
    private record IndexSample(long nanos, long newest) {}

    private final long limitNanos;
    private final LongSupplier clock;
    private final Deque<IndexSample> recent = new ArrayDeque<>();
    private long newest;
    private long requiredIndex;
    private boolean hasLeader;

    LagThreshold(Duration limit, LongSupplier clock) {
        this.limitNanos = limit.toNanos();
        this.clock = clock;
    }

    /** Records the index of the newest entry. Returns the index of the last one that is older than the limit. */
    synchronized long requiredIndex(long newestNow, boolean hasLeaderNow) {
        long now = clock.getAsLong();
        // The entries that a node has missed without a leader may have any age. A new leader may also drop some.
        if (!hasLeader || newestNow < newest) {
            recent.clear();
            requiredIndex = newestNow;
        } else if (newestNow > newest) {
            recent.add(new IndexSample(now, newestNow));
        }
        newest = newestNow;
        hasLeader = hasLeaderNow;
        while (!recent.isEmpty() && now - recent.element().nanos >= limitNanos) {
            requiredIndex = recent.remove().newest;
        }
        return requiredIndex;
    }
}
