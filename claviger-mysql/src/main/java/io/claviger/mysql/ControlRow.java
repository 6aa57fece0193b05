package io.claviger.mysql;

import io.claviger.UnavailableException;
import io.claviger.internal.ConnectDetails;
import io.claviger.internal.ConnectFailure;
import io.claviger.internal.Durations;
import io.claviger.mysql.MySqlErrorClassifier.ClassifiedSqlException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;

/**
 * The row of {@code claviger_control}, with the server's clock and id. Each read returns it beside its rows.
 *
 * <p>A promoted replica or a restored backup may lack grants that were confirmed. So the first client that finds another
 * {@code server_id} starts a pause, in which no client writes. It lasts until every session has expired (SPEC M3).
 *
 * @param now the server's clock. All times are microseconds since 1970
 * @param commitsItself whether the connection had {@code autocommit}. If not, the read must be repeated
 * @param knownServerId the server that the row names; {@link #NO_SERVER} if an administrator has asked for a pause
 * @param isSynchronous whether all servers have each commit, so that a change of the server needs no pause
 */
record ControlRow(
        long now,
        long serverId,
        boolean commitsItself,
        long knownServerId,
        boolean isSynchronous,
        long pauseSeconds,
        long pausedUntil) {
    static final long NO_SERVER = -1;

    /** The clock. Unlike {@code NOW()} and {@code UNIX_TIMESTAMP()}, it does not depend on a time zone. */
    static final String NOW = "TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6))";

    /** The first columns of a read. Short names keep the response small. */
    static final String COLUMNS = NOW + " n, @@server_id s, @@read_only r, c.*, @@autocommit a";

    static final int COLUMN_COUNT = 9;

    private static final long MICROS_PER_SECOND = 1_000_000;

    /** Returns the first table of a read. {@code FOR UPDATE} does not lock the rows of a subquery, so this row does not serialize the readers. */
    static String subquery(String table) {
        return "(SELECT format_version, server_id, synchronous, pause_seconds, paused_until FROM " + table
                + " WHERE id = 1) c";
    }

    /** Reads {@link #COLUMNS}, and checks that this client may use the server and its tables. */
    static ControlRow read(ResultSet row) throws SQLException {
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
                known,
                row.getBoolean(6),
                row.getLong(7),
                row.getLong(8));
    }

    private boolean needsPause() {
        return knownServerId == NO_SERVER || (knownServerId != serverId && !isSynchronous);
    }

    /** Returns whether this server has replaced the given one, and no client has started the pause yet. */
    boolean needsPauseAfter(long previousServerId) {
        return needsPause() && knownServerId != NO_SERVER && knownServerId == previousServerId;
    }

    boolean isPaused() {
        return needsPause() || now < pausedUntil;
    }

    /** Returns the rest of the pause in whole seconds. One that no client has started yet counts in full. */
    Duration remainingPause() {
        long left = Math.max(0, pausedUntil - now + MICROS_PER_SECOND - 1) / MICROS_PER_SECOND;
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
                    + Durations.format(remainingPause()) + ", so that earlier holders can stop";
            Duration left = needsPause()
                    ? Collections.max(List.of(remainingPause(), sessionTtl))
                    : Duration.of(pausedUntil - now, ChronoUnit.MICROS);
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
