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
     * A join with the time of the creation: {@code ct} in the session's zone, and {@code cs} in seconds. Its parameter is the
     * database. SQL firewalls accept {@code information_schema} here, but not in the subquery of a column. Without the limit,
     * MariaDB opens all tables.
     */
    static final String JOIN =
            " LEFT JOIN (SELECT create_time ct, UNIX_TIMESTAMP(create_time) cs FROM information_schema.tables"
                    + " WHERE table_schema = ? AND table_name = 'claviger' LIMIT 1) o ON TRUE";

    /**
     * MariaDB tells only the local time, and one hour occurs twice at the end of daylight saving. The later meaning counts once it
     * has come, so a restore in that hour causes a second pause at worst.
     */
    private static final String LATEST_MEANING =
            "CASE WHEN FROM_UNIXTIME(cs + 3600) = ct AND cs + 3600 <= UNIX_TIMESTAMP() THEN cs + 3600"
                    + " WHEN cs > UNIX_TIMESTAMP() AND FROM_UNIXTIME(cs - 3600) = ct THEN cs - 3600 ELSE cs END";

    private volatile long created = UNKNOWN;

    /** Returns the column {@code y} for {@link #JOIN}, with the time in seconds since 1970. */
    static String column(Location location) {
        return (location.isMariaDb() ? LATEST_MEANING : "cs") + " y";
    }

    /** Returns the time of the creation, in microseconds since 1970, rounded down to a second. */
    long created() {
        return created;
    }

    boolean isKnown() {
        return created != UNKNOWN;
    }

    /**
     * Lets a time count unless it is {@link #UNKNOWN}, and returns the one that counts. Only grants and new connections do
     * this.
     */
    long accept(long time) {
        if (time == UNKNOWN) {
            return created;
        }
        created = time;
        return time;
    }
}
