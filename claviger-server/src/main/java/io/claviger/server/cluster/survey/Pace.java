package io.claviger.server.cluster.survey;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.LongSupplier;

/**
 * Decides which entries a healthy node must have by now. No number of entries suits both a busy and an idle cluster, so
 * the limit is a time. Thread-safe.
 */
final class Pace {
    private record Sample(long nanos, long newest) {}

    private final long limitNanos;
    private final LongSupplier clock;
    private final Deque<Sample> recent = new ArrayDeque<>();
    private long newest;
    private long due;
    private boolean hasLeader;

    Pace(Duration limit, LongSupplier clock) {
        this.limitNanos = limit.toNanos();
        this.clock = clock;
    }

    /** Notes the index of the newest entry. Returns the index of the last one that is older than the limit. */
    synchronized long due(long newestNow, boolean hasLeaderNow) {
        long now = clock.getAsLong();
        // The entries that a node has missed without a leader may have any age. A new leader may also drop some.
        if (!hasLeader || newestNow < newest) {
            recent.clear();
            due = newestNow;
        } else if (newestNow > newest) {
            recent.add(new Sample(now, newestNow));
        }
        newest = newestNow;
        hasLeader = hasLeaderNow;
        while (!recent.isEmpty() && now - recent.element().nanos >= limitNanos) {
            due = recent.remove().newest;
        }
        return due;
    }
}
