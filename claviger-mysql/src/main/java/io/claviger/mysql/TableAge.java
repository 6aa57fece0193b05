package io.claviger.mysql;

/**
 * When the table {@code claviger} was created, as a client has last accepted it. A restored dump has a new table with old
 * content, and a new table cannot have lost anything in an earlier crash (SPEC M3). Thread-safe.
 *
 * <p>A grant relies only on a read that was checked against this time. Shared reads, and those that are likely to lead to
 * a grant, bring it along, so it costs no round trip. Others leave it out, because the server needs longer for it than for
 * a row. The grants of a busy client share the check through a {@link Witness}.
 */
final class TableAge {
    /** The time of a table whose age the database does not tell. */
    static final long UNKNOWN = 0;

    /**
     * A join with the column {@code y}, the time in seconds. Its parameter is the database. SQL firewalls accept {@code
     * information_schema} here, but not in the subquery of a column. Without the limit, MariaDB opens all tables.
     */
    static final String JOIN = " LEFT JOIN (SELECT UNIX_TIMESTAMP(create_time) y FROM information_schema.tables"
            + " WHERE table_schema = ? AND table_name = 'claviger' LIMIT 1) o ON TRUE";

    private volatile long created = UNKNOWN;

    /** Returns the time of the creation, in microseconds since 1970, rounded down to a second. */
    long created() {
        return created;
    }

    boolean isKnown() {
        return created != UNKNOWN;
    }

    /**
     * Lets a time count unless it is {@link #UNKNOWN}, and returns the one that counts. Only grants and new connections do
     * this, so that {@code OPTIMIZE TABLE} alone costs no holder its lock.
     */
    long accept(long time) {
        if (time == UNKNOWN) {
            return created;
        }
        created = time;
        return time;
    }
}
