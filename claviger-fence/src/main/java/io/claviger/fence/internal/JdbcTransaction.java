package io.claviger.fence.internal;

import java.sql.Connection;
import java.sql.SQLException;

/** A transaction that owns its connection. Closing it rolls back unless it has committed. */
public final class JdbcTransaction implements AutoCloseable {
    private final Connection connection;
    private final boolean hadAutoCommit;
    private boolean isCommitted;

    /** Begins a transaction. If that fails, the connection is closed. */
    public JdbcTransaction(Connection connection) throws SQLException {
        this.connection = connection;
        try {
            this.hadAutoCommit = connection.getAutoCommit();
            connection.setAutoCommit(false);
        } catch (SQLException | RuntimeException failed) {
            try (connection) {
                throw failed;
            }
        }
    }

    public Connection connection() {
        return connection;
    }

    public void commit() throws SQLException {
        connection.commit();
        isCommitted = true;
    }

    @Override
    public void close() throws SQLException {
        try (connection) {
            if (!isCommitted) {
                connection.rollback();
            }
            // Not after a failed rollback, because this call commits an open transaction.
            connection.setAutoCommit(hadAutoCommit);
        }
    }
}
