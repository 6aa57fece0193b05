package io.claviger.client;

/**
 * Decides whether a caller polls the socket for a moment before it sleeps.
 *
 * <p>A server on the same host answers in about the time that a thread needs to sleep and wake up. So polling makes such
 * requests faster. It only wastes CPU time if the server is far away, the lock is taken, or no core is free. So
 * after a poll without a response, a growing number of waits go without polling.
 *
 * <p>Used by one thread at a time.
 */
final class Polling {
    /** The longest time that a caller polls. In a virtual machine, waking the server alone can take half of it. */
    static final long LIMIT_NANOS = 100_000;

    private static final int MIN_PAUSE_WAITS = 4;
    private static final int MAX_PAUSE_WAITS = 1_024;

    /** A poll without a response wastes far more time than one with a response saves. So a response shortens the pause only by 1/32. */
    private static final int SHRINK_PART = 32;

    /** The length of the last pause. Each poll without a response doubles it, and each with a response shrinks it. */
    private int pauseWaits;

    private int waitsUntilPoll;

    /** Returns how long the next wait may poll; 0 = not at all. */
    long allowedNanos() {
        return waitsUntilPoll == 0 ? LIMIT_NANOS : 0;
    }

    /** Records the duration of a wait. */
    void waited(long nanos) {
        if (waitsUntilPoll > 0) {
            waitsUntilPoll--;
        } else if (nanos < LIMIT_NANOS) {
            pauseWaits = Math.max(0, pauseWaits - 1 - pauseWaits / SHRINK_PART);
        } else {
            pauseWaits = Math.min(2 * pauseWaits + MIN_PAUSE_WAITS, MAX_PAUSE_WAITS);
            waitsUntilPoll = pauseWaits;
        }
    }
}
