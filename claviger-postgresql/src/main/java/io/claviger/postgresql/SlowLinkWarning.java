package io.claviger.postgresql;

import io.claviger.postgresql.PostgresRequestQueue.WorkBatch;
import io.claviger.wire.Request;
import java.net.SocketTimeoutException;
import java.sql.SQLException;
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

    /** Makes the calls of the database for a batch. */
    interface BatchHandler {
        void perform(WorkBatch work) throws SQLException;
    }

    private final AtomicInteger timeouts = new AtomicInteger();

    /** Lets the handler perform a batch, and counts a timeout. The client closes the queue when it stops waiting. */
    void observe(WorkBatch work, PostgresRequestQueue queue, BatchHandler handler) throws SQLException {
        if (!showsProgress(work) || queue.isClosed()) {
            handler.perform(work);
            return;
        }
        try {
            handler.perform(work);
        } catch (SQLException failed) {
            if (queue.isClosed() || failed.getCause() instanceof SocketTimeoutException) {
                countTimeout();
            }
            throw failed;
        }
        if (queue.isClosed()) {
            countTimeout();
        } else {
            timeouts.set(0);
        }
    }

    /** Each reconnect verifies the grants before it resends anything, and the end of a session always closes the queue. */
    private static boolean showsProgress(WorkBatch work) {
        Request next = work.next();
        boolean endsSession = next instanceof Request.Apply;
        return !endsSession && (!work.commands().isEmpty() || (next != null && !(next instanceof Request.Verify)));
    }

    private void countTimeout() {
        if (timeouts.incrementAndGet() == TIMEOUTS_IN_A_ROW) {
            System.getLogger("io.claviger.postgresql")
                    .log(
                            System.Logger.Level.WARNING,
                            "calls to PostgreSQL keep timing out, although the client can reconnect. It sends them again,"
                                    + " and its other calls wait behind them. If the network or the database is slow,"
                                    + " write or list fewer large values at once, or raise session-ttl");
        }
    }
}
