package io.claviger.postgresql;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Warns if a client can reconnect, but its requests keep timing out. Thread-safe.
 *
 * <p>A heartbeat waits behind the current call. If that takes too long, the client reconnects and sends the same requests
 * again, so on a slow link it makes no progress. Smaller calls would help there, but the client cannot tell a slow link
 * from a silent connection, after which they would only cost more commits.
 */
final class SlowLinkWarning {
    /** One outage can cost a call and its first repetition. */
    private static final int TIMEOUTS_IN_A_ROW = 3;

    private final AtomicInteger timeouts = new AtomicInteger();

    void recordSuccess() {
        timeouts.set(0);
    }

    void recordTimeout() {
        if (timeouts.incrementAndGet() == TIMEOUTS_IN_A_ROW) {
            System.getLogger("io.claviger.postgresql")
                    .log(
                            System.Logger.Level.WARNING,
                            "calls of PostgreSQL keep timing out, although the client can reconnect. It sends them again,"
                                    + " and its other calls wait behind them. If the network or the database is slow,"
                                    + " write and list fewer large results and records at once, or raise a short"
                                    + " session-ttl");
        }
    }
}
