package io.claviger.postgresql;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Reserves one connection of the application's pool for a session, across the attempts to connect (L16). Thread-safe.
 *
 * <p>A pool serves its queue in order, and a thread that gives up starts at the end again. So the thread that has waited longest stays there, and
 * the current attempt gets its connection. Each attempt also makes a new request, because a data source without
 * timeouts may hang on a dead network.
 *
 * <p>A connection that works passes from one attempt to the next, because the callers that wait for the client would
 * take it from the pool.
 */
final class PooledConnectionReservation implements ConnectionSource, AutoCloseable {
    private final ConnectionSource pool;

    /** The threads that wait for the pool, oldest first. Guarded by this, like all fields below. */
    private final Deque<Thread> borrowers = new ArrayDeque<>();

    private @Nullable Connection ready;
    private @Nullable Throwable failure;

    /** The connection of the latest attempt; null if it has none. */
    private @Nullable Connection inUse;

    private long attempts;
    private boolean closed;

    PooledConnectionReservation(ConnectionSource pool) {
        this.pool = pool;
    }

    /** Waits for a connection. An interrupt ends this call, but keeps its position in the pool's queue. */
    @Override
    public synchronized Connection open(Duration timeout) throws SQLException {
        long attempt = ++attempts;
        inUse = null;
        failure = null;
        if (ready == null && !closed) {
            dismissAllBut(1);
            Thread borrower = new Thread(() -> borrow(timeout), "claviger-postgresql-borrow");
            borrower.setDaemon(true);
            borrower.start();
            borrowers.add(borrower);
        }
        try {
            while (ready == null) {
                throwFailure();
                wait();
                if (attempt != attempts) {
                    throw new SQLException("a later attempt waits for the connection");
                }
            }
        } catch (InterruptedException ended) {
            Thread.currentThread().interrupt();
            throw new SQLException("the wait for a connection was interrupted", ended);
        }
        Connection taken = ready;
        inUse = taken;
        ready = null;
        dismissAllBut(0);
        return taken;
    }

    private void dismissAllBut(int oldest) {
        while (borrowers.size() > oldest) {
            borrowers.removeLast().interrupt();
        }
    }

    private void throwFailure() throws SQLException {
        Throwable failed = closed ? new SQLException("the client is closed") : failure;
        if (failed instanceof SQLException sql) {
            throw sql;
        } else if (failed != null) {
            throw new SQLException(failed.getMessage() == null ? failed.toString() : failed.getMessage(), failed);
        }
    }

    private void borrow(Duration timeout) {
        try {
            Connection borrowed = pool.open(timeout);
            synchronized (this) {
                borrowers.remove(Thread.currentThread());
            }
            keep(borrowed);
        } catch (SQLException | RuntimeException | Error failed) {
            synchronized (this) {
                if (borrowers.remove(Thread.currentThread())) {
                    failure = failed;
                    notifyAll();
                }
            }
        }
    }

    /** Keeps a connection for the next attempt. Returns it to the pool if the client has another one. */
    @Override
    public void keep(Connection connection) throws SQLException {
        synchronized (this) {
            if (!closed && ready == null && (inUse == null || inUse == connection)) {
                ready = connection;
                notifyAll();
                return;
            }
        }
        connection.close();
    }

    /** Leaves the pool's queue, and returns a connection that no attempt uses. */
    @Override
    public void close() {
        Connection unused;
        synchronized (this) {
            closed = true;
            unused = ready;
            ready = null;
            dismissAllBut(0);
            notifyAll();
        }
        try {
            if (unused != null) {
                unused.close();
            }
        } catch (SQLException broken) {
            // The pool discards it.
        }
    }

    @Override
    public String toString() {
        return pool.toString();
    }
}
