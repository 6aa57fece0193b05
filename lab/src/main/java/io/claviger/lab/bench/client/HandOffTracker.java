package io.claviger.lab.bench.client;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures the hand-offs of a lock, from its last holder and the time when that called release. It also detects two
 * holders at once. The measured lock guards the fields. They are volatile in case that lock does not work.
 */
final class HandOffTracker {
    private static final int NOBODY = -1;

    private final AtomicInteger inside = new AtomicInteger();
    private final AtomicLong violations = new AtomicLong();
    private volatile int lastHolder = NOBODY;
    private volatile long lastReleaseNanos;

    /**
     * Called after acquire has returned.
     *
     * @return the time since the call of release, if this is a hand-off: the lock came from another thread, and this one was already
     *     waiting. Otherwise -1
     */
    long taken(int thread, long requestedNanos, long nowNanos) {
        if (inside.incrementAndGet() != 1) {
            violations.incrementAndGet();
        }
        boolean isHandOff = lastHolder != NOBODY && lastHolder != thread && requestedNanos - lastReleaseNanos <= 0;
        return isHandOff ? Math.max(0, nowNanos - lastReleaseNanos) : -1;
    }

    /** Called just before release. Returns the current time. */
    long released(int thread) {
        inside.decrementAndGet();
        lastHolder = thread;
        long now = System.nanoTime();
        lastReleaseNanos = now;
        return now;
    }

    /** Returns how often a thread got the lock while another held it. */
    long violations() {
        return violations.get();
    }
}
