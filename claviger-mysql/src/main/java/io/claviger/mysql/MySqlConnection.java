package io.claviger.mysql;

import io.claviger.client.internal.jdbc.ConnectionSource;
import io.claviger.client.internal.jdbc.PoolEviction;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A connection on which each statement commits by itself, and has a timeout. Closing it restores what it has changed on a
 * borrowed connection. Used by one thread, except for {@link #abort} and {@link #isSilentFor}.
 */
final class MySqlConnection implements AutoCloseable {
    /** Reads the current row of a result. */
    interface RowReader<T> {
        T read(ResultSet row) throws SQLException;
    }

    private final ConnectionSource source;
    private final Connection connection;
    private final int timeoutMillis;
    private final boolean originalAutoCommit;
    private final int originalTimeoutMillis;
    private volatile boolean isBroken;

    /** Whether the server has shown that it commits each statement. A driver only knows the mode that it has set itself. */
    private boolean isModeConfirmed;

    private boolean hasForcedAutoCommit;
    private boolean hasRaisedIsolation;

    /** Whether the connection may have another user by now. Guarded by this. */
    private boolean isReturned;

    /** When the running statement began; 0 = there is none. */
    private volatile long statementStartNanos;

    private MySqlConnection(ConnectionSource source, Connection connection, int timeoutMillis) throws SQLException {
        this.source = source;
        this.connection = connection;
        this.timeoutMillis = timeoutMillis;
        this.originalAutoCommit = connection.getAutoCommit();
        this.originalTimeoutMillis = connection.getNetworkTimeout();
        connection.setNetworkTimeout(Runnable::run, timeoutMillis);
        if (!originalAutoCommit) {
            connection.setAutoCommit(true);
        }
    }

    /** Opens or borrows a connection. Blocks. */
    static MySqlConnection open(ConnectionSource source, MySqlSettings settings) throws SQLException {
        Connection connection = source.open(settings.connectTimeout());
        try {
            return new MySqlConnection(source, connection, settings.statementTimeoutMillis());
        } catch (SQLException | RuntimeException failed) {
            PoolEviction.closeAfterFailure(connection);
            throw failed;
        }
    }

    Connection jdbc() {
        return connection;
    }

    int timeoutMillis() {
        return timeoutMillis;
    }

    <T> List<T> query(String sql, RowReader<T> reader, @Nullable Object... values) throws SQLException {
        statementStartNanos = System.nanoTime();
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            // Connector/J's executeQuery refuses a query that begins with SET STATEMENT.
            bind(statement, values).execute();
            ResultSet rows = statement.getResultSet();
            List<T> all = new ArrayList<>();
            while (rows.next()) {
                all.add(reader.read(rows));
            }
            return all;
        } finally {
            statementStartNanos = 0;
        }
    }

    /** Returns the number of rows that the statement has found or changed, as the driver's settings say. */
    int update(String sql, @Nullable Object... values) throws SQLException {
        statementStartNanos = System.nanoTime();
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            return bind(statement, values).executeUpdate();
        } finally {
            statementStartNanos = 0;
        }
    }

    private static PreparedStatement bind(PreparedStatement statement, @Nullable Object[] values) throws SQLException {
        for (int i = 0; i < values.length; i++) {
            if (values[i] instanceof byte[] bytes) {
                statement.setBytes(i + 1, bytes);
            } else if (values[i] instanceof Long number) {
                statement.setLong(i + 1, number);
            } else if (values[i] instanceof String text) {
                statement.setString(i + 1, text);
            } else {
                statement.setNull(i + 1, Types.NULL);
            }
        }
        return statement;
    }

    boolean isModeConfirmed() {
        return isModeConfirmed;
    }

    /** Records the value of {@code @@autocommit} that a read has returned, and switches it on if it was off. */
    void confirmMode(boolean commitsItself) throws SQLException {
        if (!commitsItself) {
            hasForcedAutoCommit = true;
            var unused = update("SET autocommit = 1");
        }
        isModeConfirmed = true;
    }

    /** Raises the isolation level from {@code READ UNCOMMITTED}, at which a client could act on a change that never commits. */
    void readCommitted() throws SQLException {
        hasRaisedIsolation = true;
        var unused = update("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED");
    }

    boolean isSilentFor(long nanos) {
        long start = statementStartNanos;
        return start != 0 && System.nanoTime() - start >= nanos;
    }

    /** Finds out after a failure whether the connection still responds. Blocks. */
    void inspect() {
        isBroken |= !PoolEviction.responds(connection);
    }

    /** Gives up a connection that may still respond. */
    void markBroken() {
        isBroken = true;
    }

    boolean isBroken() {
        return isBroken;
    }

    /** Closes the socket, from any thread. May block. */
    synchronized void abort() {
        if (!isReturned) {
            isBroken = true;
            PoolEviction.abort(connection);
        }
    }

    @Override
    public void close() throws SQLException {
        boolean isReusable = false;
        try {
            if (!isBroken) {
                if (hasForcedAutoCommit) {
                    var unused = update("SET autocommit = 0");
                }
                if (hasRaisedIsolation) {
                    var unused = update("SET SESSION TRANSACTION ISOLATION LEVEL READ UNCOMMITTED");
                }
                if (!originalAutoCommit) {
                    connection.setAutoCommit(false);
                }
                connection.setNetworkTimeout(Runnable::run, originalTimeoutMillis);
                isReusable = true;
            }
        } catch (SQLException broken) {
            // The connection is evicted below.
        } finally {
            synchronized (this) {
                isReturned = true;
            }
            if (isReusable && !isBroken) {
                source.keep(connection);
            } else {
                PoolEviction.evict(connection);
            }
        }
    }
}
