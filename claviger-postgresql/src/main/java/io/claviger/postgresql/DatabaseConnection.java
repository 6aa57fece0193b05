package io.claviger.postgresql;

import io.claviger.client.internal.jdbc.ConnectionSource;
import io.claviger.client.internal.jdbc.PoolEviction;
import io.claviger.client.internal.jdbc.PooledConnectionReservation;
import io.claviger.internal.failure.ConnectFailure;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.sql.Types;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;
import org.postgresql.PGStatement;

/**
 * A connection to the database, which calls the routines of the schema. Closing it restores what it has changed on a borrowed connection.
 * Used by one thread, except for {@link #abort} and {@link #reportTo}.
 */
final class DatabaseConnection implements AutoCloseable {
    /** Ends a call on a dead network that no heartbeat has ended before. */
    private static final int NETWORK_TIMEOUT_MILLIS = 30_000;

    /** After this time without a response to a call, the connection may be dead: 1 s. */
    private static final long SILENCE_NANOS = 1_000_000_000L;

    /**
     * How to reach the schema.
     *
     * @param listen whether to listen for notifications; empty = yes, unless there is a pooler
     * @param reads whether the client only reads, and so needs no session in the database
     */
    record Settings(
            ConnectionSource source, String schema, Optional<Boolean> listen, Duration connectTimeout, boolean reads) {}

    /**
     * An argument that is bound as text, and that the database casts. A plain string leaves its type open, and then the driver
     * needs a second round trip for each call.
     *
     * @param type with its schema, because the search path is the application's
     */
    record Cast(String literal, String type) {}

    /** Reads the result of a query. */
    interface ResultSetReader<T> {
        T read(ResultSet rows) throws SQLException;
    }

    private final ConnectionSource source;
    private final Connection connection;

    /** The driver's own connection behind that of a pool. */
    private final Connection physical;

    private final String schema;
    private final boolean autoCommit;
    private final int networkTimeoutMillis;
    private boolean listening;
    private boolean pooled = true;
    private int version;
    private boolean reusable;

    /** Whether the connection may have another user by now. Guarded by this. */
    private boolean returned;

    private volatile boolean aborted;

    /** The id of the server's process; 0 before {@link #check}, and behind a pooler. */
    private volatile int processId;

    /** When the running call began; 0 = there is none. */
    private volatile long callStartNanos;

    private DatabaseConnection(ConnectionSource source, Connection connection, String schema) throws SQLException {
        String product = connection.getMetaData().getDatabaseProductName();
        if (!product.equals("PostgreSQL") || !connection.isWrapperFor(PGConnection.class)) {
            throw new PostgresErrorClassifier.ClassifiedSqlException(
                    ConnectFailure.NOT_POSTGRESQL,
                    "the database is " + product + " with the driver "
                            + connection.getMetaData().getDriverName()
                            + ", but Claviger needs PostgreSQL with its own driver. Use such a database, or a Claviger server");
        }
        this.source = source;
        this.connection = connection;
        this.physical = connection.unwrap(PGConnection.class) instanceof Connection own ? own : connection;
        this.schema = PostgresSchema.identifier(schema);
        this.autoCommit = connection.getAutoCommit();
        this.networkTimeoutMillis = connection.getNetworkTimeout();
        connection.setAutoCommit(true);
        connection.setNetworkTimeout(Runnable::run, NETWORK_TIMEOUT_MILLIS);
    }

    /** Opens or borrows a connection. Blocks. */
    static DatabaseConnection open(Settings settings) throws SQLException {
        return open(settings, settings.source());
    }

    /** Like {@link #open(Settings)}, but through another source than that of the settings. */
    static DatabaseConnection open(Settings settings, ConnectionSource source) throws SQLException {
        Connection connection = source.open(settings.schema(), settings.connectTimeout());
        try {
            return new DatabaseConnection(source, connection, settings.schema());
        } catch (SQLException | RuntimeException failed) {
            PoolEviction.closeAfterFailure(connection);
            throw failed;
        }
    }

    /** Checks that the server is a primary, and that its schema fits this client. */
    void check() throws SQLException {
        int announced = connection.unwrap(PGConnection.class).getBackendPID();
        // A pooler announces a process id of its own.
        pooled = announced
                != run("SELECT pg_backend_pid(), pg_is_in_recovery()", row -> {
                    if (row.next() && row.getBoolean(2)) {
                        throw new PostgresErrorClassifier.ClassifiedSqlException(
                                ConnectFailure.STANDBY, PostgresErrorClassifier.STANDBY);
                    }
                    return row.getInt(1);
                });
        processId = pooled ? 0 : announced;
        int oldestClient = query("schema_version", row -> {
            version = row.next() ? row.getInt("version") : 0;
            return version == 0 ? 0 : row.getInt("oldest_client");
        });
        if (oldestClient > PostgresSchema.VERSION) {
            throw new PostgresErrorClassifier.ClassifiedSqlException(
                    ConnectFailure.SCHEMA_TOO_NEW,
                    "the schema " + schema + " is newer than this client: it needs clients for version " + oldestClient
                            + ", and this one knows version " + PostgresSchema.VERSION + ". Upgrade Claviger");
        }
    }

    /** Lets the database handle a failover or a restore, so that queries show no ended sessions. */
    void recover() throws SQLException {
        var unused = version < 2 ? call("commit_sweep") : call("commit_resume", 0L, null, 0L);
    }

    /**
     * Sends the database the number of the last command that it has committed in a session. If the database lacks that
     * command, it was restored (P3).
     */
    void resume(long session, String secret, long lastCommitted) throws SQLException {
        if (version >= 2) {
            var unused = call("commit_resume", session, secret, lastCommitted);
        }
    }

    /** Returns whether the schema had the routines of {@link UncontendedFastPath} at the time of {@link #check}. */
    boolean hasShortRoutines() {
        return version >= 3;
    }

    /** Returns whether there may be a pooler, which loses notifications. {@link #check} finds that out. */
    boolean isPooled() {
        return pooled;
    }

    /** Returns an array of commands as an argument. A prepared statement would keep the id of its type over a restore. */
    Cast commands(String literal) {
        return new Cast(literal, schema + ".command[]");
    }

    /** Calls a procedure, which commits, and returns its result. */
    String call(String procedure, @Nullable Object... arguments) throws SQLException {
        return run(
                "CALL " + invocation(procedure, arguments),
                row -> row.next() ? Objects.requireNonNullElse(row.getString(1), "") : "",
                arguments);
    }

    <T> T query(String function, ResultSetReader<T> reader, @Nullable Object... arguments) throws SQLException {
        return run("SELECT * FROM " + invocation(function, arguments), reader, arguments);
    }

    /**
     * Queries several records, with a function that every version of the schema has.
     *
     * @param keys the literal of an array
     * @param maxBytes the values that would exceed this size are null, except for that of the first key
     */
    <T> T records(String keys, int maxBytes, ResultSetReader<T> reader) throws SQLException {
        String sql = """
                SELECT r.key, r.version, r.left_nanos,
                       CASE WHEN k.place = 1 OR pg_catalog.sum(size) OVER (ORDER BY k.place) <= ? THEN r.value END AS value
                FROM pg_catalog.unnest(?::pg_catalog.text::pg_catalog.bytea[]) WITH ORDINALITY k (key, place),
                     %s.records(k.key, k.key, 1) r, pg_catalog.length(r.value) size""".formatted(schema);
        return run(sql, reader, maxBytes, new Cast(keys, "pg_catalog.bytea[]"));
    }

    private String invocation(String routine, @Nullable Object[] arguments) {
        StringJoiner text = new StringJoiner(",", schema + "." + routine + "(", ")");
        for (Object argument : arguments) {
            text.add(argument instanceof Cast cast ? "?::pg_catalog.text::" + cast.type() : "?");
        }
        return text.toString();
    }

    private <T> T run(String sql, ResultSetReader<T> reader, @Nullable Object... arguments) throws SQLException {
        callStartNanos = System.nanoTime();
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            if (pooled) {
                // A named statement would be missing on the pooler's next connection.
                statement.unwrap(PGStatement.class).setPrepareThreshold(0);
            }
            for (int i = 0; i < arguments.length; i++) {
                if (arguments[i] instanceof Cast cast) {
                    statement.setString(i + 1, cast.literal());
                } else if (arguments[i] instanceof String literal) {
                    // The routine determines the type.
                    statement.setObject(i + 1, literal, Types.OTHER);
                } else {
                    statement.setObject(i + 1, arguments[i]);
                }
            }
            try (ResultSet rows = statement.executeQuery()) {
                for (SQLWarning each = statement.getWarnings(); each != null; each = each.getNextWarning()) {
                    if (PostgresErrorClassifier.isUnconfirmedCommit(each)) {
                        throw each;
                    }
                }
                return reader.read(rows);
            }
        } finally {
            callStartNanos = 0;
        }
    }

    /** Tells a reservation whether this connection responds. Any thread may call this. */
    void reportTo(PooledConnectionReservation reservation, Duration connectTimeout) {
        long start = callStartNanos;
        if (start != 0 && System.nanoTime() - start >= SILENCE_NANOS) {
            reservation.silent(connection, connectTimeout, this::isActiveAsSeenBy);
        } else {
            reservation.responds(connection);
        }
    }

    /** Returns whether the server works on a call of this connection, as another connection sees it. <b>Blocks</b>. */
    private boolean isActiveAsSeenBy(Connection other) {
        try {
            int timeoutMillis = other.getNetworkTimeout();
            other.setNetworkTimeout(Runnable::run, NETWORK_TIMEOUT_MILLIS);
            try (Statement statement = other.createStatement();
                    ResultSet rows = statement.executeQuery(
                            "SELECT 1 FROM pg_catalog.pg_stat_activity WHERE state = 'active' AND pid = "
                                    + processId)) {
                return rows.next();
            } finally {
                if (!other.getAutoCommit()) {
                    other.rollback();
                }
                other.setNetworkTimeout(Runnable::run, timeoutMillis);
            }
        } catch (SQLException unknown) {
            return false;
        }
    }

    /** Listens for the notifications of a session. Repeating it shows whether the connection works. */
    void listen(long session) throws SQLException {
        listening = true;
        execute("LISTEN claviger_" + session);
    }

    PGNotification[] awaitNotifications(int timeoutMillis) throws SQLException {
        return connection.unwrap(PGConnection.class).getNotifications(timeoutMillis);
    }

    private void execute(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /**
     * Closes the socket, from any thread. <b>Blocks</b> while another thread writes to a dead network over TLS. A call is never cancelled,
     * because a cancelled wait for the standby reports success.
     */
    synchronized void abort() {
        try {
            if (!returned) {
                aborted = true;
                // Agroal would leave the socket open, and never take the connection back.
                physical.abort(Runnable::run);
            }
        } catch (SQLException alreadyClosed) {
            return;
        }
    }

    /** Records that nothing is wrong with the connection, so {@link #close} offers it for the next attempt. */
    void markReusable() {
        reusable = true;
    }

    @Override
    public void close() throws SQLException {
        boolean restored = false;
        try {
            if (listening) {
                execute("UNLISTEN *");
                var unused = connection.unwrap(PGConnection.class).getNotifications();
            }
            connection.setNetworkTimeout(Runnable::run, networkTimeoutMillis);
            connection.setAutoCommit(autoCommit);
            restored = true;
        } finally {
            synchronized (this) {
                returned = true;
            }
            if (!restored || aborted) {
                PoolEviction.closeAfterFailure(connection);
            } else if (reusable) {
                source.keep(connection);
            } else {
                connection.close();
            }
        }
    }
}
