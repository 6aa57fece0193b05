package io.claviger.fence;

import io.claviger.FencingToken;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.SQLNonTransientException;
import java.sql.SQLSyntaxErrorException;
import java.sql.Statement;
import java.util.Optional;
import java.util.Set;

/**
 * The table {@code claviger_fence}, which has the greatest token of each name.
 *
 * <p>Queries have a {@code LIMIT}, which overrides the session's {@code sql_select_limit} on MariaDB and MySQL.
 */
final class FenceTable {
    static final String NAME = "claviger_fence";

    private static final Set<String> NO_SUCH_TABLE = Set.of("42P01", "42S02");

    /** SQL states of a write in a read-only transaction. The second one is from the driver of MySQL. */
    private static final Set<String> READ_ONLY_TRANSACTION = Set.of("25006", "S1009");

    /** The error of MariaDB and MySQL for a write on a server with {@code read_only}. */
    private static final int READ_ONLY_SERVER = 1290;

    private static final SecureRandom KEYS = new SecureRandom();

    /**
     * Identifies a locked row, so that a later statement can find out whether it is still locked.
     *
     * @param id on PostgreSQL, the key of an advisory lock that begins and ends with the lock of the row. On MariaDB
     *     and MySQL, the id of the connection
     * @param table on MariaDB and MySQL with its database, since the connection may switch to another one
     * @param gate the key of the row's {@link InnerCommitGate}
     */
    record RowLock(long id, String table, long gate) {}

    /**
     * The result of a claim.
     *
     * @param lock empty if the database has refused the write. Then the token was only compared
     * @param serverIsReadOnly whether the reason is {@code read_only} of MariaDB or MySQL. Unlike a read-only transaction,
     *     that can end at any moment
     */
    record ClaimResult(Optional<RowLock> lock, boolean serverIsReadOnly) {}

    private FenceTable() {}

    /**
     * Whether the database is PostgreSQL, and not MariaDB or MySQL.
     *
     * @throws SQLFeatureNotSupportedException if it is none of them
     */
    static boolean isPostgres(Connection connection) throws SQLException {
        String product = connection.getMetaData().getDatabaseProductName();
        if (!product.equals("PostgreSQL") && !product.equals("MariaDB") && !product.equals("MySQL")) {
            throw new SQLFeatureNotSupportedException(
                    "a fenced data source works with PostgreSQL, MariaDB and MySQL, but this is " + product);
        }
        return product.equals("PostgreSQL");
    }

    static long newLockId() {
        return KEYS.nextLong() & Long.MAX_VALUE;
    }

    static SQLException needsTransaction(Fence fence) {
        return new SQLNonTransientException("refused: a statement under " + fence
                + " needs a transaction. Call setAutoCommit(false) first, or use @Transactional");
    }

    /**
     * Writes a token, unless the table has a greater one. Locks the row until the end of the transaction.
     *
     * @param timeoutSeconds how long to wait for the transaction of another holder; 0 for no limit
     * @param started whether the transaction may have run a statement. If not, this may roll it back
     * @throws StaleTokenException if the table has a greater token
     */
    static ClaimResult claim(Connection connection, Fence fence, int timeoutSeconds, boolean started)
            throws SQLException {
        boolean postgres = isPostgres(connection);
        boolean serverIsReadOnly = false;
        // On PostgreSQL, a refused write would abort the transaction.
        if (!(postgres && (started || connection.isReadOnly()) && isReadOnlyOnPostgres(connection))) {
            try {
                return new ClaimResult(Optional.of(write(connection, NAME, fence, timeoutSeconds)), false);
            } catch (SQLException failed) {
                if (!isReadOnly(failed)) {
                    throw failed;
                }
                if (postgres) {
                    connection.rollback();
                    if (!started) {
                        // The next transaction need not be read-only: a standby may have been promoted meanwhile.
                        return claim(connection, fence, timeoutSeconds, true);
                    }
                }
                serverIsReadOnly = failed.getErrorCode() == READ_ONLY_SERVER;
            }
        }
        compare(connection, fence);
        return new ClaimResult(Optional.empty(), serverIsReadOnly);
    }

    /** Asks MariaDB or MySQL whether the transaction may write. Changes and locks no row. */
    static boolean acceptsWrites(Connection connection) throws SQLException {
        try (Statement probe = connection.createStatement()) {
            probe.executeUpdate("UPDATE " + NAME + " SET token = token WHERE name = '' AND name IS NULL");
            return true;
        } catch (SQLException failed) {
            if (isReadOnly(failed)) {
                return false;
            }
            throw failed;
        }
    }

    private static boolean isReadOnlyOnPostgres(Connection connection) throws SQLException {
        try (Statement show = connection.createStatement();
                ResultSet row = show.executeQuery("SHOW transaction_read_only")) {
            return row.next() && row.getString(1).equals("on");
        }
    }

    /**
     * Writes a token in a transaction of its own. The connection must have no transaction with work in it.
     *
     * @param withGate whether the row of its {@link InnerCommitGate} gets the token too
     * @return false if the database accepts no writes, such as a replica
     * @throws StaleTokenException if the table has a greater token
     */
    static boolean commitToken(Connection connection, Fence fence, boolean withGate, int timeoutSeconds)
            throws SQLException {
        boolean readOnly = connection.isReadOnly();
        try {
            if (readOnly) {
                boolean present = compare(connection, fence);
                connection.rollback();
                if (present) {
                    return true;
                }
                connection.setReadOnly(false);
            }
            write(connection, NAME, fence, timeoutSeconds);
            if (withGate) {
                changeGateRow(connection, NAME, fence, timeoutSeconds);
            }
            connection.commit();
            return true;
        } catch (SQLException failed) {
            rollBackAfter(connection, failed);
            if (isReadOnly(failed)) {
                return false;
            }
            throw failed;
        } finally {
            if (readOnly && !connection.isClosed()) {
                connection.setReadOnly(true);
            }
        }
    }

    /** Rolls back without hiding the failure that is the reason. */
    static void rollBackAfter(Connection connection, SQLException reason) {
        try {
            connection.rollback();
        } catch (SQLException failed) {
            if (failed != reason) {
                reason.addSuppressed(failed);
            }
        }
    }

    /**
     * Reads the token without a lock, and returns whether it is that of the fence.
     *
     * @throws StaleTokenException if it is greater
     */
    static boolean compare(Connection connection, Fence fence) throws SQLException {
        try (PreparedStatement read =
                connection.prepareStatement("SELECT token FROM " + NAME + " WHERE name = ? LIMIT 1")) {
            read.setString(1, fence.name());
            try (ResultSet row = read.executeQuery()) {
                return row.next() && check(fence, row);
            }
        } catch (SQLException failed) {
            throw explained(failed, connection, fence);
        }
    }

    /**
     * Checks through any connection whether a lock exists. The result on PostgreSQL is exact. MariaDB and MySQL only
     * report whether the connection that took it is alive.
     */
    static boolean exists(Connection connection, RowLock lock) throws SQLException {
        try (PreparedStatement read = connection.prepareStatement(
                isPostgres(connection)
                        ? "SELECT 1 FROM pg_catalog.pg_locks WHERE locktype = 'advisory' AND objsubid = 1"
                                + " AND ((classid::bigint << 32) | objid::bigint) = ?"
                        : "SELECT 1 FROM information_schema.processlist"
                                + " WHERE id = ? AND id <> CONNECTION_ID() AND command <> 'Killed' LIMIT 1")) {
            read.setLong(1, lock.id());
            try (ResultSet row = read.executeQuery()) {
                return row.next();
            }
        }
    }

    /**
     * Repeats a claim on MariaDB or MySQL. It costs one statement if the row already has the token.
     *
     * @return false if the connection has gone on to a read-only transaction
     * @throws StaleTokenException if the table has a greater token
     */
    static boolean claimAgain(Connection connection, RowLock lock, Fence fence, int timeoutSeconds)
            throws SQLException {
        try {
            if (lockOnMySql(connection, lock.table(), fence, false, timeoutSeconds)
                    .isEmpty()) {
                write(connection, lock.table(), fence, timeoutSeconds);
            }
            return true;
        } catch (SQLException failed) {
            if (isReadOnly(failed)) {
                return false;
            }
            throw failed;
        }
    }

    /** Returns whether MariaDB or MySQL is a node of a cluster whose nodes all accept writes; true if it does not say. */
    static boolean hasSeveralWriters(Connection connection) {
        try (Statement show = connection.createStatement();
                ResultSet cluster = show.executeQuery("SHOW GLOBAL VARIABLES WHERE (Variable_name, Value)"
                        + " IN (('wsrep_on', 'ON'), ('group_replication_single_primary_mode', 'OFF'))")) {
            return cluster.next();
        } catch (SQLException unknown) {
            return true;
        }
    }

    /**
     * Makes a row that already has the fence's token part of the transaction's writes. Galera finds a conflict between its
     * nodes only in rows that have changed, and writing the same value is no change. Claim the row afterwards: the check
     * must come last, because a driver may reconnect during any statement.
     *
     * <p>The row changes to the token minus one, and back. Both steps are one statement, so they take effect together or
     * not at all. A row that starts at the token minus one takes them in the other order, and so keeps its value too.
     */
    static void touch(Connection connection, String table, Fence fence, int timeoutSeconds) throws SQLException {
        long token = fence.token().value();
        Object[] values = {fence.name(), fence.name(), token, token - 1, token - 1, token};
        try (PreparedStatement change = connection.prepareStatement("INSERT INTO " + table + " (name, token)"
                + " VALUES (?, 0), (?, 0) ON DUPLICATE KEY UPDATE"
                + " token = CASE WHEN token = ? THEN ? WHEN token = ? THEN ? ELSE token END")) {
            change.setQueryTimeout(timeoutSeconds);
            for (int i = 0; i < values.length; i++) {
                change.setObject(i + 1, values[i]);
            }
            change.executeUpdate();
        } catch (SQLException failed) {
            if (!isReadOnly(failed)) {
                throw explained(failed, connection, fence);
            }
        }
    }

    /** Makes the row of a fence's {@link InnerCommitGate} part of the transaction's writes, unless that is read-only. */
    static void changeGateRow(Connection connection, String table, Fence fence, int timeoutSeconds)
            throws SQLException {
        Fence gate = InnerCommitGate.row(fence);
        touch(connection, table, gate, timeoutSeconds);
        try {
            raiseOnMySql(connection, table, gate, timeoutSeconds);
        } catch (SQLException failed) {
            if (!isReadOnly(failed)) {
                throw failed;
            }
        }
    }

    private static RowLock write(Connection connection, String table, Fence fence, int timeoutSeconds)
            throws SQLException {
        try {
            return isPostgres(connection)
                    ? writeOnPostgres(connection, table, fence, timeoutSeconds)
                    : writeOnMySql(connection, table, fence, timeoutSeconds);
        } catch (SQLException failed) {
            throw explained(failed, connection, fence);
        }
    }

    private static RowLock writeOnPostgres(Connection connection, String table, Fence fence, int timeoutSeconds)
            throws SQLException {
        long key = newLockId();
        RowLock lock;
        try (PreparedStatement claim = connection.prepareStatement("INSERT INTO " + table + " AS f (name, token)"
                + " VALUES (?, ?) ON CONFLICT (name) DO UPDATE SET token = GREATEST(f.token, EXCLUDED.token)"
                + " RETURNING token, pg_advisory_xact_lock_shared(?), '" + table + "'::regclass::oid::bigint")) {
            claim.setQueryTimeout(timeoutSeconds);
            claim.setString(1, fence.name());
            claim.setLong(2, fence.token().value());
            claim.setLong(3, key);
            try (ResultSet row = claim.executeQuery()) {
                row.next();
                check(fence, row);
                // Each schema can have a table of its own.
                lock = new RowLock(key, table, InnerCommitGate.key(fence) ^ row.getLong(3));
            }
        }
        InnerCommitGate.pass(connection, lock, fence, timeoutSeconds);
        return lock;
    }

    private static void raiseOnMySql(Connection connection, String table, Fence fence, int timeoutSeconds)
            throws SQLException {
        try (PreparedStatement claim = connection.prepareStatement("INSERT INTO " + table + " (name, token)"
                + " VALUES (?, ?) ON DUPLICATE KEY UPDATE token = GREATEST(token, ?)")) {
            claim.setQueryTimeout(timeoutSeconds);
            claim.setString(1, fence.name());
            claim.setLong(2, fence.token().value());
            claim.setLong(3, fence.token().value());
            claim.executeUpdate();
        }
    }

    private static RowLock writeOnMySql(Connection connection, String table, Fence fence, int timeoutSeconds)
            throws SQLException {
        raiseOnMySql(connection, table, fence, timeoutSeconds);
        return lockOnMySql(connection, table, fence, true, timeoutSeconds)
                .orElseThrow(() -> new SQLNonTransientException("the table " + NAME + " has not kept the row of "
                        + fence + ". Use a shorter name, or widen the column name"));
    }

    /**
     * Locks the row; empty if it lacks the token.
     *
     * @param written whether the claim is new. A repeated one must not wait at the gate for its own inner transaction
     */
    private static Optional<RowLock> lockOnMySql(
            Connection connection, String table, Fence fence, boolean written, int timeoutSeconds) throws SQLException {
        long gate = InnerCommitGate.key(fence);
        // Without FOR UPDATE, this would read the state at the start of the transaction.
        try (PreparedStatement read = connection.prepareStatement("SELECT token, @@autocommit, CONNECTION_ID(),"
                + " DATABASE(), IS_USED_LOCK(?) FROM " + table + " WHERE name = ? LIMIT 1 FOR UPDATE")) {
            read.setQueryTimeout(timeoutSeconds);
            read.setString(1, InnerCommitGate.lockName(gate));
            read.setString(2, fence.name());
            try (ResultSet row = read.executeQuery()) {
                if (!row.next() || !check(fence, row)) {
                    return Optional.empty();
                }
                // The driver of MySQL does not notice SET autocommit.
                if (row.getBoolean(2)) {
                    throw needsTransaction(fence);
                }
                String database = String.valueOf(row.getString(4)).replace("`", "``");
                RowLock lock = new RowLock(row.getLong(3), "`" + database + "`." + NAME, gate);
                if (written && row.getObject(5) != null) {
                    InnerCommitGate.pass(connection, lock, fence, timeoutSeconds);
                }
                return Optional.of(lock);
            }
        }
    }

    /** Returns whether the row has the token of the fence, and not a smaller one. */
    private static boolean check(Fence fence, ResultSet row) throws SQLException {
        long newest = row.getLong(1);
        if (newest > fence.token().value()) {
            throw new StaleTokenException(fence, new FencingToken(newest));
        }
        return newest == fence.token().value();
    }

    private static SQLException explained(SQLException failed, Connection connection, Fence fence) throws SQLException {
        if (!NO_SUCH_TABLE.contains(state(failed))) {
            return failed;
        }
        // Names are compared byte by byte. On MySQL and MariaDB, text would ignore case and trailing blanks.
        return new SQLSyntaxErrorException(
                "the database has no table " + NAME + ", which guards " + fence + ". Create it: CREATE TABLE " + NAME
                        + " (name " + (isPostgres(connection) ? "text" : "varbinary(700)")
                        + " PRIMARY KEY, token bigint NOT NULL)",
                state(failed),
                failed);
    }

    private static boolean isReadOnly(SQLException failed) {
        return READ_ONLY_TRANSACTION.contains(state(failed)) || failed.getErrorCode() == READ_ONLY_SERVER;
    }

    /** Returns the SQL state. MySQL has none for an exceeded timeout. */
    private static String state(SQLException failed) {
        return String.valueOf(failed.getSQLState());
    }
}
