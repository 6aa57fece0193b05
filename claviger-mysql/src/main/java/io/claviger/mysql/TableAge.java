package io.claviger.mysql;

/**
 * When the table {@code claviger} was created, as a client has last read it. A restored dump has a new table with old
 * content, and a new table cannot have lost anything in an earlier crash (SPEC M3). Thread-safe.
 *
 * <p>The reads of rows bring this time along, so it costs no round trip. The server needs longer for it than for a row,
 * so they do that only when it is {@linkplain #isDue due}.
 */
final class TableAge {
    /** The time of a table whose age the database does not tell. */
    static final long UNKNOWN = 0;

    /**
     * A join with the column {@code y}, the time in seconds. Its parameter is the database. SQL firewalls accept {@code
     * information_schema} here, but not in the subquery of a column.
     */
    static final String JOIN = " LEFT JOIN (SELECT UNIX_TIMESTAMP(create_time) y FROM information_schema.tables"
            + " WHERE table_schema = ? AND table_name = 'claviger' LIMIT 1) o ON TRUE";

    /** How long a client relies on a reading. The wall clock measures that, because it includes a suspension. */
    private static final long FRESH_MILLIS = 250;

    private record Reading(long created, long sentMillis) {}

    private volatile Reading last = new Reading(UNKNOWN, 0);
    private volatile long created = UNKNOWN;

    /** Returns the time that was last {@linkplain #accept accepted}, in microseconds since 1970, rounded down to a second. */
    long created() {
        return created;
    }

    /** Returns whether the next read must include {@link #JOIN}. */
    boolean isDue() {
        Reading known = last;
        return known.created() != UNKNOWN && Math.abs(System.currentTimeMillis() - known.sentMillis()) >= FRESH_MILLIS;
    }

    /**
     * Records the result of {@link #JOIN}.
     *
     * @param seconds 0 if the result was null
     * @param sentMillis the wall clock before the read
     */
    void record(long seconds, long sentMillis) {
        if (seconds != 0) {
            last = new Reading(seconds * ControlRow.MICROS_PER_SECOND, sentMillis);
        }
    }

    /**
     * Lets the last reading count, and returns its time. Only grants and new connections do this, so that {@code OPTIMIZE
     * TABLE} alone costs no holder its lock.
     */
    synchronized long accept() {
        created = last.created();
        return created;
    }
}
