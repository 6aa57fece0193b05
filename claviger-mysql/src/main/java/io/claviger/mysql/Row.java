package io.claviger.mysql;

import java.security.SecureRandom;
import org.jspecify.annotations.Nullable;

/**
 * A row of the table {@code claviger}, as a client has read it.
 *
 * @param id {@code L} and the name of a lock, or {@code R} and the key of a record
 * @param stamp a random number that identifies the last write; {@link #ABSENT} if there is no row
 * @param version the version of a record. For a lock, no token is greater
 * @param due when the content of the row has ended; {@link #NEVER} for a record without a time to live
 * @param state the content; null for a free lock and for a deleted record
 */
@SuppressWarnings("ArrayRecordComponent") // Rows are never compared, and their arrays never change.
record Row(byte[] id, long stamp, long version, long due, byte @Nullable [] state, ControlRow control) {
    static final long ABSENT = 0;
    static final long NEVER = Long.MAX_VALUE;

    /** How long an unused row stays: 10 min. */
    static final long RETENTION_MICROS = 600_000_000;

    /** Writes under a lock raise its version without its stamp, so a concurrent step can lower it by their number. */
    private static final long MAX_GUARDED_WRITES = 1_000;

    private static final SecureRandom RANDOM = new SecureRandom();

    /** Returns a positive number that no other client draws. */
    static long randomId() {
        return RANDOM.nextLong(1, Long.MAX_VALUE);
    }

    /** Returns the server's time of the read. */
    long now() {
        return control.now();
    }

    /** Versions follow the clock, so they also grow over a restore, a failover and the deletion of the row. */
    long nextVersion() {
        return Math.max(version + 1, now());
    }

    /** Returns whether the database has lost an earlier state of this row that was in use, and no pause has begun since. */
    boolean isBehind(Row earlier) {
        if (earlier.state == null || control.pausedUntil() > Math.max(0, earlier.control.pausedUntil())) {
            return false;
        }
        return stamp == ABSENT
                ? now() - Math.min(earlier.due, earlier.now()) < RETENTION_MICROS
                : version < earlier.version - MAX_GUARDED_WRITES;
    }

    boolean isLive() {
        return state != null && due > now();
    }
}
