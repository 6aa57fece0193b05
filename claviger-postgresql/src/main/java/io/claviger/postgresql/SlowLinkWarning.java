package io.claviger.postgresql;

import io.claviger.wire.Request;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Warns if a client keeps giving up its connection during a large call. Thread-safe.
 *
 * <p>A heartbeat waits behind the current call. If that takes too long, the client reconnects and sends the same commands
 * again, so on a slow link it makes no progress. Smaller calls would help there, but the client cannot tell a slow link
 * from a silent connection, after which they would only cost more commits.
 */
final class SlowLinkWarning {
    /** A smaller call does not time out because of its size. */
    private static final int LARGE_CALL_BYTES = 32 * 1024;

    /** One outage can cost a call and its first repetition. */
    private static final int TIMEOUTS_IN_A_ROW = 3;

    private final AtomicInteger timeouts = new AtomicInteger();

    /** Records a call that has ended, with any result, while the client still waited for it. */
    void endedInTime() {
        timeouts.set(0);
    }

    /** Records a call during which the client has given up the connection. */
    void timedOut(List<Request.Apply> commands) {
        int bytes = commands.stream()
                .mapToInt(apply -> SqlCommandCodec.size(apply.command()))
                .sum();
        if (bytes >= LARGE_CALL_BYTES && timeouts.incrementAndGet() == TIMEOUTS_IN_A_ROW) {
            System.getLogger("io.claviger.postgresql")
                    .log(
                            System.Logger.Level.WARNING,
                            "large writes to PostgreSQL have timed out " + TIMEOUTS_IN_A_ROW
                                    + " times in a row, the last one with " + bytes / 1024
                                    + " KiB. The client keeps sending them again, and its other calls wait behind them."
                                    + " If the network or the database is slow, raise session-ttl, or write fewer large"
                                    + " results and records at once");
        }
    }
}
