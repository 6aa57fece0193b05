package io.claviger.fence;

import io.claviger.fence.FenceTable.RowLock;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.Statement;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * An advisory lock for each name, which makes later holders wait for the commit of an inner transaction.
 *
 * <p>The inner transaction <i>enters</i> the gate, then checks the claim that it has borrowed, and then commits. Every
 * claim locks its row, and then <i>passes</i> the gate: it waits until the gate is free, and does not keep it. So either
 * the check finds that the row was lost, or the later holder finds the gate locked.
 *
 * <p>On PostgreSQL, the lock ends with the transaction. On MariaDB and MySQL it belongs to the session, and must be
 * released after the call that may commit.
 *
 * <p>Such a lock exists only on its own node. On a cluster with several writers, the gate therefore also has a row in the
 * fence table. The inner transaction changes it, and so does each new token, so that the cluster finds their conflict.
 */
final class InnerCommitGate {
    private static final System.Logger LOG = System.getLogger(FencedDataSource.class.getName());

    private final Connection connection;

    /** The locks that the session may hold. */
    private final Set<String> held = new LinkedHashSet<>();

    InnerCommitGate(Connection connection) {
        this.connection = connection;
    }

    /** Returns the key of a name's gate. Processes that share a database must agree on it. */
    static long key(Fence fence) {
        UUID hash = UUID.nameUUIDFromBytes(fence.name().getBytes(StandardCharsets.UTF_8));
        return hash.getMostSignificantBits() ^ hash.getLeastSignificantBits();
    }

    /** Returns the name of a gate on MariaDB and MySQL. */
    static String lockName(long key) {
        return FenceTable.NAME + "_" + Long.toHexString(key);
    }

    /** Waits until no inner transaction is committing. The connection must have locked the row. */
    static void pass(Connection connection, RowLock row, Fence fence, int timeoutSeconds) throws SQLException {
        if (FenceTable.isPostgres(connection)) {
            // Only a rollback releases this kind of lock. A lock of the session could outlive a cancelled statement.
            try (Statement pass = connection.createStatement()) {
                pass.setQueryTimeout(timeoutSeconds);
                pass.execute("SAVEPOINT claviger_gate; SELECT pg_advisory_xact_lock(" + row.gate() + ");"
                        + " ROLLBACK TO claviger_gate; RELEASE claviger_gate");
            }
            return;
        }
        InnerCommitGate gate = new InnerCommitGate(connection);
        try {
            gate.lockOnMySql(row, fence, timeoutSeconds);
        } finally {
            gate.leaveOrAbort();
        }
    }

    /**
     * Locks the gate of a row that another transaction has claimed.
     *
     * @return on PostgreSQL, the identity of the new lock; empty if a later claim is passing, so the row is lost
     */
    Optional<RowLock> enter(RowLock row, Fence fence, int timeoutSeconds) throws SQLException {
        if (!FenceTable.isPostgres(connection)) {
            lockOnMySql(row, fence, timeoutSeconds);
            return Optional.of(row);
        }
        RowLock own = new RowLock(FenceTable.newLockId(), row.table(), row.gate());
        try (PreparedStatement enter = connection.prepareStatement(
                "SELECT pg_try_advisory_xact_lock_shared(?), pg_advisory_xact_lock_shared(?)")) {
            enter.setLong(1, own.gate());
            enter.setLong(2, own.id());
            try (ResultSet result = enter.executeQuery()) {
                return result.next() && result.getBoolean(1) ? Optional.of(own) : Optional.empty();
            }
        }
    }

    /** Returns the row of a fence's gate. */
    static Fence row(Fence fence) {
        return new Fence(lockName(key(fence)), fence.token());
    }

    private void lockOnMySql(RowLock row, Fence fence, int timeoutSeconds) throws SQLException {
        String name = lockName(row.gate());
        // The server counts repeated locks of one session, and each would need its own release.
        String lock = held.add(name) ? "" : "IS_USED_LOCK('" + name + "') <=> CONNECTION_ID() OR ";
        String limit = timeoutSeconds > 0
                ? "LEAST(" + timeoutSeconds + ", @@innodb_lock_wait_timeout)"
                : "@@innodb_lock_wait_timeout";
        try (Statement statement = connection.createStatement();
                ResultSet result =
                        statement.executeQuery("SELECT " + lock + "GET_LOCK('" + name + "', " + limit + ") LIMIT 1")) {
            if (!result.next() || result.getInt(1) != 1) {
                throw new SQLTimeoutException(
                        "timed out under " + fence + " while an inner transaction of another holder was committing."
                                + " Roll back, and repeat the work",
                        "HYT00");
            }
        }
    }

    /** Releases the locks of the session. A failure must not hide the result of a commit, so the next call retries. */
    void leave() {
        for (String name : List.copyOf(held)) {
            try (Statement release = connection.createStatement()) {
                // With sql_select_limit = 0, MySQL evaluates neither DO nor a query without a limit.
                release.execute("SELECT RELEASE_LOCK('" + name + "') LIMIT 1");
                held.remove(name);
            } catch (SQLException failed) {
                LOG.log(Level.DEBUG, "cannot release the database lock " + name, failed);
            }
        }
    }

    /** Releases the locks of the session, or else ends it. */
    void leaveOrAbort() {
        leave();
        if (!held.isEmpty()) {
            held.clear();
            try {
                connection.abort(Runnable::run);
            } catch (SQLException failed) {
                LOG.log(Level.DEBUG, "cannot abort a connection that may hold a database lock", failed);
            }
        }
    }
}
