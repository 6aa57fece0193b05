package io.claviger.postgresql;

/**
 * Limits the size of the commands in one call (P15). It outlasts the connections of a client. Thread-safe.
 *
 * <p>On a slow link, a large call delays a heartbeat until the client reconnects, and the same call would fail again on
 * each new connection. Only that pattern lowers the limit: after a cut or a stall, smaller calls would just cost commits.
 */
final class CallSizeLimit {
    static final int MAX_BYTES = 1024 * 1024;

    /** A call below this size is not slow because of its size. */
    private static final int LARGE_BYTES = 64 * 1024;

    private static final int SHRINK_DIVISOR = 4;
    private static final long LOWERED_NANOS = 60_000_000_000L;

    /** The client waits for at least this part of the session's time to live before it gives up on a connection. */
    private static final int TIMEOUT_DIVISOR = 4;

    /** The size of the first call since the last reconnect, until it gets its response; 0 = none. */
    private int pendingBytes;

    private long sentNanos;
    private int loweredBytes = MAX_BYTES;
    private long loweredAtNanos;

    /** Returns the limit. A call ends with the command that reaches it. */
    synchronized int bytes(long nowNanos) {
        return nowNanos - loweredAtNanos < LOWERED_NANOS ? loweredBytes : MAX_BYTES;
    }

    synchronized void reconnected(long nowNanos, long ttlNanos) {
        if (pendingBytes >= LARGE_BYTES && nowNanos - sentNanos >= ttlNanos / TIMEOUT_DIVISOR) {
            loweredBytes = pendingBytes / SHRINK_DIVISOR;
            loweredAtNanos = nowNanos;
        }
        pendingBytes = 0;
    }

    /** Records the first call with commands after a reconnect. */
    synchronized void firstCallSent(int bytes, long nowNanos) {
        pendingBytes = bytes;
        sentNanos = nowNanos;
    }

    synchronized void firstCallAnswered() {
        pendingBytes = 0;
    }
}
