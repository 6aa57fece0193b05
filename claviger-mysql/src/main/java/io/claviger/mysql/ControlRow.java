package io.claviger.mysql;

import io.claviger.UnavailableException;
import io.claviger.internal.failure.ConnectDetails;
import io.claviger.internal.failure.ConnectFailure;
import io.claviger.internal.text.Durations;
import io.claviger.mysql.MySqlErrorClassifier.ClassifiedSqlException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;

/**
 * The row of {@code claviger_control}, with the server's clock and id. A read returns it beside its rows.
 *
 * <p>A database can lack grants that it has confirmed. Then no client grants a lock or writes a record until every session has expired (SPEC M3).
 * This pause has three causes:
 *
 * <ul>
 *   <li>A replica was promoted. The first client that finds another {@code server_id} writes the pause into this row.
 *   <li>A server that does not flush each commit has started. The pause counts from that start.
 *   <li>A dump was restored, so this row has a time from before the creation of its tables. The pause counts from that
 *       creation. A new row has the time of its installation, with a minus sign. If it has 0, its first client stores
 *       the time of the creation or of the oldest row.
 * </ul>
 *
 * @param now the server's clock. All times are microseconds since 1970
 * @param commitsItself whether the connection had {@code autocommit}. If not, the read must be repeated
 * @param readsUncommitted whether the connection had {@code READ UNCOMMITTED}. If so, the read must be repeated
 * @param knownServerId the server that the row names; {@link #NO_SERVER} if an administrator has asked for a pause
 * @param isSynchronous whether all servers have each commit, so that a change of the server needs no pause
 * @param storedTime the column {@code paused_until}
 * @param unflushedStart when the server has started, rounded down to a second; 0 if it flushes each commit
 * @param created see {@link TableAge#created}
 */
record ControlRow(
        long now,
        long serverId,
        boolean commitsItself,
        boolean readsUncommitted,
        long knownServerId,
        boolean isSynchronous,
        long pauseSeconds,
        long storedTime,
        long unflushedStart,
        long created) {
    static final long NO_SERVER = -1;

    /** The clock. Unlike {@code NOW()} and {@code UNIX_TIMESTAMP()}, it does not depend on a time zone. */
    static final String NOW = "TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6))";

    /**
     * The second of the server's start, if a crash can lose commits. That also happens if the binary log lacks them. Both
     * products document that {@code UUID_SHORT()} contains this time, and no other function is as cheap.
     */
    private static final String UNFLUSHED_START = "IF(@@innodb_flush_log_at_trx_commit IN (0, 2)"
            + " OR (@@log_bin AND @@sync_binlog <> 1), (UUID_SHORT() >> 24) & 4294967295, 0)";

    static final int COLUMN_COUNT = 11;

    static final long MICROS_PER_SECOND = 1_000_000;

    /** Returns the first columns of a read. Short names keep the response small. */
    static String columns(Location location) {
        return NOW + " n, @@server_id s, @@read_only r, c.*, @@autocommit a, " + UNFLUSHED_START + " z, @@"
                + location.isolationVariable() + " i";
    }

    /** Returns the first table of a read. {@code FOR UPDATE} does not lock the rows of a subquery, so this row does not serialize the readers. */
    static String subquery(String table) {
        return "(SELECT format_version, server_id, synchronous, pause_seconds, paused_until FROM " + table
                + " WHERE id = 1) c";
    }

    /**
     * Reads {@link #columns}, and checks that this client may use the server and its tables.
     *
     * @param isGalera whether the server is a node of Galera. A dump may have brought the column {@code synchronous} to another one
     */
    static ControlRow read(ResultSet row, boolean isGalera, long created) throws SQLException {
        // A read-only server still lets privileged users write.
        String readOnly = row.getString(3);
        if (!readOnly.equals("0") && !readOnly.equals("OFF")) {
            throw new ClassifiedSqlException(ConnectFailure.STANDBY, MySqlErrorClassifier.READ_ONLY);
        }
        long format = row.getLong(4);
        if (format > MySqlSchema.VERSION) {
            throw new ClassifiedSqlException(
                    ConnectFailure.SCHEMA_TOO_NEW,
                    "the table claviger is newer than this client: it has the format " + format
                            + ", and this client knows the format " + MySqlSchema.VERSION + ". Upgrade Claviger");
        }
        long known = row.getLong(5);
        known = row.wasNull() ? NO_SERVER : known;
        return new ControlRow(
                row.getLong(1),
                row.getLong(2),
                row.getBoolean(9),
                "READ-UNCOMMITTED".equals(row.getString(11)),
                known,
                isGalera && row.getBoolean(6),
                row.getLong(7),
                row.getLong(8),
                row.getLong(10) * MICROS_PER_SECOND,
                created);
    }

    /** Returns this row for tables that were created at another time. */
    ControlRow withCreated(long time) {
        return with(now, time);
    }

    /** Returns this row for a read at a later time. */
    ControlRow withNow(long time) {
        return with(time, created);
    }

    private ControlRow with(long now, long created) {
        return new ControlRow(
                now,
                serverId,
                commitsItself,
                readsUncommitted,
                knownServerId,
                isSynchronous,
                pauseSeconds,
                storedTime,
                unflushedStart,
                created);
    }

    /** Returns whether the row names the server that has returned it, or all servers are equal. */
    boolean isFromKnownServer() {
        return isSynchronous || knownServerId == serverId;
    }

    /** Returns whether no client has stored a time in this row yet. */
    boolean isUnused() {
        return storedTime == 0;
    }

    /** Returns the end of the last pause; 0 if there was none. A node of Galera gets what it has lost from the others. */
    long pausedUntil() {
        boolean hasRestarted = unflushedStart > created;
        boolean isRestored = !isUnused() && Math.abs(storedTime) < created;
        long loss = Math.max(hasRestarted ? unflushedStart : 0, isRestored ? created : 0);
        // A loss in the future only shows that the clock was set back.
        return Math.max(
                storedTime,
                isSynchronous || loss == 0 || loss > now ? 0 : loss + (pauseSeconds + 1) * MICROS_PER_SECOND);
    }

    private boolean needsPause() {
        return knownServerId == NO_SERVER || (knownServerId != serverId && !isSynchronous);
    }

    /** Returns whether this server has replaced the given one, and no client has started the pause yet. */
    boolean needsPauseAfter(long previousServerId) {
        return needsPause() && knownServerId != NO_SERVER && knownServerId == previousServerId;
    }

    boolean isPaused() {
        return needsPause() || now < pausedUntil();
    }

    /** Returns the rest of the pause in whole seconds. One that no client has started yet counts in full. */
    Duration remainingPause() {
        long left = Math.max(0, pausedUntil() - now + MICROS_PER_SECOND - 1) / MICROS_PER_SECOND;
        return Duration.ofSeconds(needsPause() ? Math.max(1, pauseSeconds) : left);
    }

    /**
     * Checks that a client may write. Starts the pause if it is due.
     *
     * @param sessionTtl of the sessions that the write may open. Later pauses last at least this long
     * @throws UnavailableException during the pause
     */
    void requireNoPause(MySqlConnection connection, String table, Duration sessionTtl) throws SQLException {
        startPauseIfDue(connection, table, sessionTtl);
        if (isPaused()) {
            String pause = "the locks pause after a failover or a restore, for another "
                    + Durations.format(remainingPause()) + ", so that earlier holders can stop"
                    + (unflushedStart == 0
                            ? ""
                            : ". A restart has the same effect, because this server does not flush each commit");
            Duration left = needsPause()
                    ? Collections.max(List.of(remainingPause(), sessionTtl))
                    : Duration.of(pausedUntil() - now, ChronoUnit.MICROS);
            throw ConnectFailure.PAUSED.attachTo(
                    new UnavailableException(pause + ". If the pause does not end, run claviger doctor"),
                    new ConnectDetails(false, pause, left));
        }
    }

    /** Does the writes of {@link #requireNoPause}. */
    void startPauseIfDue(MySqlConnection connection, String table, Duration sessionTtl) throws SQLException {
        long seconds = sessionTtl.plusSeconds(1).minusNanos(1).toSeconds();
        if (pauseSeconds < seconds) {
            var unused = connection.update(
                    "UPDATE " + table + " SET pause_seconds = ? WHERE id = 1 AND pause_seconds < ?", seconds, seconds);
        }
        if (now < pausedUntil() && storedTime < pausedUntil()) {
            // Clients that have not noticed the cause then pause too.
            var unused = connection.update(
                    "UPDATE " + table + " SET paused_until = ? WHERE id = 1 AND paused_until < ?",
                    pausedUntil(),
                    pausedUntil());
        }
        if (needsPause()) {
            var unused = connection.update(
                    "UPDATE " + table + " SET server_id = ?, paused_until = " + NOW + " + pause_seconds * "
                            + MICROS_PER_SECOND + " WHERE id = 1 AND COALESCE(server_id, -1) = ? AND @@server_id = ?",
                    serverId,
                    knownServerId,
                    serverId);
        }
    }
}
