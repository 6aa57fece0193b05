package io.claviger.client;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts the waits of a client's threads, and decides whether the caller or the {@link BackgroundIoThread} uses the
 * socket. Thread-safe.
 */
final class SocketSharingPolicy {
    /** After this many waits without another thread that waits too, callers use the socket themselves again. */
    static final int WAITS_ALONE = 64;

    /** If more threads than this wait, they do not poll: they would take the cores from those that have work. */
    private static final int MAX_SPINNING_THREADS = 4;

    /** How many threads wait for a response now. */
    private final AtomicInteger waiting = new AtomicInteger();

    /** How many waits have begun without another one at the same time, since the background thread was last needed. */
    private final AtomicInteger waitsAlone = new AtomicInteger();

    private volatile boolean shared;

    /** Counts a thread that begins to wait. Returns whether no other thread waits. */
    boolean beginWait() {
        return waiting.incrementAndGet() == 1;
    }

    void endWait() {
        waiting.decrementAndGet();
    }

    /**
     * Counts a wait that began alone. After enough of them, callers use the socket themselves again.
     *
     * @return false if the socket must be shared again, because another thread has begun to wait meanwhile and may have
     *     seen the old state
     */
    boolean countWaitAlone() {
        if (shared && waitsAlone.incrementAndGet() > WAITS_ALONE) {
            shared = false;
            return waiting.get() <= 1;
        }
        return true;
    }

    /** Gives the socket to the background thread, and restarts the count. Returns whether callers had the socket. */
    boolean share() {
        waitsAlone.set(0);
        if (shared) {
            return false;
        }
        shared = true;
        return true;
    }

    /** Returns whether the background thread writes and reads for all threads of the client. */
    boolean isShared() {
        return shared;
    }

    /** Returns whether the background thread reads for only a few waiting threads. */
    boolean isSharedByFew() {
        return shared && waiting.get() <= MAX_SPINNING_THREADS;
    }

    /** Returns whether a single thread waits, which reads the socket itself or is about to. */
    boolean isReadByCaller() {
        return !shared && waiting.get() > 0;
    }
}
