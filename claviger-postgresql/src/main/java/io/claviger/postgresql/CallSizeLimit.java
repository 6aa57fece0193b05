package io.claviger.postgresql;

import io.claviger.wire.Request;
import java.util.List;

/**
 * Limits the size of the commands in one call (P15). Not thread-safe.
 *
 * <p>On a slow link, a large call delays a heartbeat until the client reconnects, and the same call would fail again on
 * each new connection. So a session resumes with small calls, which grow as long as they are quick.
 */
final class CallSizeLimit {
    static final int MAX_BYTES = 1024 * 1024;
    private static final int RESUMED_BYTES = 16 * 1024;

    /** A call is quick if this many fit into the session's time to live. Twice its size then still lets heartbeats through. */
    private static final int QUICK_CALLS_PER_TTL = 12;

    private int bytes = MAX_BYTES;
    private long quickNanos;

    /** Returns the limit. A call ends with the command that reaches it. */
    int bytes() {
        return bytes;
    }

    void resume(long ttlNanos) {
        bytes = RESUMED_BYTES;
        quickNanos = ttlNanos / QUICK_CALLS_PER_TTL;
    }

    /** Records a completed call. Only a call that has reached the limit shows whether the link can carry more. */
    void record(List<Request.Apply> commands, long nanos) {
        if (bytes < MAX_BYTES && nanos < quickNanos && sizeOf(commands) >= bytes) {
            bytes *= 2;
        }
    }

    private static int sizeOf(List<Request.Apply> commands) {
        return commands.stream()
                .mapToInt(apply -> SqlCommandCodec.size(apply.command()))
                .sum();
    }
}
