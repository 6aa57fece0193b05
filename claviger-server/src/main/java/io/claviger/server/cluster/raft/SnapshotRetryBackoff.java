package io.claviger.server.cluster.raft;

import java.util.concurrent.TimeUnit;

/**
 * The backoff after a failed attempt to store a snapshot: 1 s, and twice as long after each further one, up to 10 s.
 * Thread-safe.
 */
final class SnapshotRetryBackoff {
    private static final long MAX_SECONDS = 10;

    private long seconds;
    private long endNanos = System.nanoTime();

    synchronized boolean hasElapsed() {
        return System.nanoTime() - endNanos >= 0;
    }

    synchronized void failed() {
        seconds = Math.min(MAX_SECONDS, Math.max(1, 2 * seconds));
        endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    }

    synchronized void succeeded() {
        seconds = 0;
    }
}
