package io.claviger.mysql;

import java.sql.SQLException;

/**
 * When the table {@code claviger} was created, as a client has last read it. A restored dump has a new table with old
 * content, and a new table cannot have lost anything in an earlier crash (SPEC M3). Thread-safe.
 *
 * <p>The reads of rows cannot include this time, because SQL firewalls refuse {@code information_schema} in a subquery.
 */
final class TableAge {
    /** The time of a table whose age the database does not tell. */
    static final long UNKNOWN = 0;

    /** A grant relies on a reading for this long, so that a busy client does not read before each one: 250 ms. */
    private static final long FRESH_MICROS = 250_000;

    /** @param at a time of the server just before the reading */
    private record Reading(long created, long at) {}

    private volatile Reading last = new Reading(UNKNOWN, 0);

    /** Returns the time of the creation, in microseconds since 1970, rounded down to a second. */
    long created() {
        return last.created();
    }

    /** Reads the time on a new connection. A proxy may refuse that although locks work. */
    void readIfAllowed(MySqlConnection connection, String database, long now) {
        try {
            read(connection, database, now);
        } catch (SQLException refused) {
            // If the connection is broken, its next statement fails too.
        }
    }

    /** Reads the time again, unless the last reading is as good for a row that was read at the server's time {@code now}. */
    void refresh(MySqlConnection connection, String database, long now) throws SQLException {
        Reading known = last;
        if (known.created() != UNKNOWN && Math.abs(now - known.at()) >= FRESH_MICROS) {
            read(connection, database, now);
        }
    }

    private void read(MySqlConnection connection, String database, long now) throws SQLException {
        for (long seconds : connection.query(
                "SELECT UNIX_TIMESTAMP(create_time) FROM information_schema.tables"
                        + " WHERE table_schema = ? AND table_name = 'claviger'",
                row -> row.getLong(1),
                database)) {
            last = new Reading(seconds * ControlRow.MICROS_PER_SECOND, now);
        }
    }
}
