package io.claviger.server.limits;

/** Limits a log message to one in 10 s, because clients can cause it as often as they like. Thread-safe. */
public final class RareMessage {
    private static final long PAUSE_NANOS = 10_000_000_000L;

    private boolean told;
    private long toldNanos;

    /** Returns whether the message should be logged now. */
    public synchronized boolean isDue() {
        long now = System.nanoTime();
        boolean due = !told || now - toldNanos >= PAUSE_NANOS;
        if (due) {
            told = true;
            toldNanos = now;
        }
        return due;
    }
}
