package io.claviger.client;

/**
 * Decides whether a thread spins, that is polls for a moment, before it sleeps.
 *
 * <p>A server on the same host responds in about the time that a thread needs to sleep and wake up. So polling makes
 * such requests faster. It only wastes CPU time if the server is far away, the lock is taken, or no core is free. So
 * after a poll without a response, polling backs off for a growing number of waits.
 *
 * <p>Threads may share an instance without a lock. A lost update changes only the length of a backoff.
 */
final class SpinWaitPolicy {
    /** The limit for a single caller. In a virtual machine, waking the server alone can take half of it. */
    static final long ALONE_NANOS = 100_000;

    /** The limit if threads share a connection. A request may then wait for the frames before it. */
    static final long SHARED_NANOS = 300_000;

    private static final int MIN_BACKOFF_WAITS = 4;
    private static final int MAX_BACKOFF_WAITS = 1_024;

    /**
     * A poll without a response wastes far more time than one with a response saves. So a response shortens the backoff
     * only by 1/32.
     */
    private static final int SHRINK_DIVISOR = 32;

    private final long limitNanos;

    /** The length of the last backoff. Each poll without a response doubles it, and each with a response shrinks it. */
    private int backoffWaits;

    private int waitsUntilPoll;

    SpinWaitPolicy(long limitNanos) {
        this.limitNanos = limitNanos;
    }

    /** Lets other threads use this core between two polls. The server, or the thread with the response, may need it. */
    @SuppressWarnings("ThreadPriorityCheck") // Only the speed depends on it.
    static void yieldCore() {
        Thread.yield();
    }

    /** Returns how long the next wait may poll; 0 = not at all. */
    long allowedNanos() {
        return waitsUntilPoll <= 0 ? limitNanos : 0;
    }

    /** Records the duration of a wait. */
    void waited(long nanos) {
        if (waitsUntilPoll > 0) {
            waitsUntilPoll--;
        } else if (nanos < limitNanos) {
            backoffWaits = Math.max(0, backoffWaits - 1 - backoffWaits / SHRINK_DIVISOR);
        } else {
            backoffWaits = Math.min(2 * backoffWaits + MIN_BACKOFF_WAITS, MAX_BACKOFF_WAITS);
            waitsUntilPoll = backoffWaits;
        }
    }
}
