package io.claviger.lab.bench.client;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;

/** PostgreSQL's session-level advisory locks. Each thread has a connection, and so a server process, of its own. */
final class PostgresLockAdapter implements LockServiceAdapter {
    /** The server prepares statements on their first use, so warm-up and measurement run the same code. */
    private static final String PREPARE_AT_ONCE = "prepareThreshold=1";

    private final String url;

    PostgresLockAdapter(String url) {
        this.url = url + (url.contains("?") ? "&" : "?") + PREPARE_AT_ONCE;
    }

    @Override
    public ThreadLock open(String name) {
        try {
            return new AdvisoryThreadLock(DriverManager.getConnection(url), name);
        } catch (SQLException failed) {
            throw new IllegalStateException(failed);
        }
    }

    @Override
    public void close() {
        // Nothing to close: each thread's lock has closed its own connection.
    }

    private static final class AdvisoryThreadLock implements ThreadLock {
        private final Connection connection;
        private final PreparedStatement lock;
        private final PreparedStatement unlock;

        AdvisoryThreadLock(Connection connection, String name) throws SQLException {
            this.connection = connection;
            lock = connection.prepareStatement("select pg_advisory_lock(hashtextextended(?, 0))");
            unlock = connection.prepareStatement("select pg_advisory_unlock(hashtextextended(?, 0))");
            lock.setString(1, name);
            unlock.setString(1, name);
        }

        @Override
        public void acquire() {
            try (ResultSet none = lock.executeQuery()) {
                none.next();
            } catch (SQLException failed) {
                throw new IllegalStateException(failed);
            }
        }

        @Override
        public void release() {
            try (ResultSet row = unlock.executeQuery()) {
                if (!row.next() || !row.getBoolean(1)) {
                    throw new IllegalStateException("not held");
                }
            } catch (SQLException failed) {
                throw new IllegalStateException(failed);
            }
        }

        @Override
        public void close() {
            try {
                connection.close();
            } catch (SQLException failed) {
                throw new IllegalStateException(failed);
            }
        }
    }
}
