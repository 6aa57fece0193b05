package io.claviger.mysql;

/**
 * When the table {@code claviger} was created, as a client has last read it. A restored dump has a new table with old
 * content, and a new table cannot have lost anything in an earlier crash (SPEC M3). Thread-safe.
 *
 * <p>A read that may lead to a grant brings this time along, so it costs no round trip. The server needs longer for it
 * than for a row, so that happens only when it is {@linkplain #isDue due}.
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

    /** A grant relies on a reading for this long, by the server's clock: 250 ms. */
    private static final long FRESH_MICROS = 250_000;

    /** The next reading is due a little earlier, because the delay of a read varies: after 200 ms. */
    private static final long DUE_NANOS = 200_000_000;

    /** @param at the server's time of the read */
    private record Reading(long created, long at, long sentNanos) {}

    private volatile Reading last = new Reading(UNKNOWN, 0, 0);
    private volatile long created = UNKNOWN;

    /** Returns the time that was last {@linkplain #accept accepted}, in microseconds since 1970, rounded down to a second. */
    long created() {
        return created;
    }

    /** Returns whether the next read for a grant should include {@link #JOIN}. */
    boolean isDue() {
        Reading known = last;
        return known.created() != UNKNOWN && System.nanoTime() - known.sentNanos() >= DUE_NANOS;
    }

    /** Returns whether the last reading is too old for a row that was read at the server's time {@code now}. */
    boolean isOutdatedAt(long now) {
        Reading known = last;
        return known.created() != UNKNOWN && Math.abs(now - known.at()) >= FRESH_MICROS;
    }

    /**
     * Records the result of {@link #JOIN}.
     *
     * @param seconds 0 if the result was null
     * @param now the server's time of the read
     * @param sentNanos {@link System#nanoTime} before the read
     */
    synchronized void record(long seconds, long now, long sentNanos) {
        // Another connection may have brought a later reading meanwhile.
        if (seconds != 0 && (last.created() == UNKNOWN || sentNanos - last.sentNanos() > 0)) {
            last = new Reading(seconds * ControlRow.MICROS_PER_SECOND, now, sentNanos);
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
