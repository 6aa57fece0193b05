package io.claviger.server.limits;

/** Limits a log message to one in 10 s, because clients can cause it as often as they like. Thread-safe. */
public final class LogRateLimiter {
    private static final long INTERVAL_NANOS = 10_000_000_000L;

    private boolean hasLogged;
    private long loggedNanos;

    /** Returns whether the message should be logged now. */
    public synchronized boolean isDue() {
        long now = System.nanoTime();
        boolean due = !hasLogged || now - loggedNanos >= INTERVAL_NANOS;
        if (due) {
            hasLogged = true;
            loggedNanos = now;
        }
        return due;
    }
}
