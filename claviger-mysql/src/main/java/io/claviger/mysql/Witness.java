package io.claviger.mysql;

import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Lets the grants of a busy client share one {@linkplain RowAccess#requireNoRestore check for a restore}, which costs
 * MySQL as much as all the rest of a lock. Thread-safe.
 *
 * <p>The witness is a row that the client has freed just before the check. While that row still has the random stamp of
 * this write, the table is the one that was checked: a dump can contain the stamp only if it was taken after the write,
 * and no dump is both taken and restored within 50 ms. So for that time, a read asks for the stamp instead of the age of
 * the table and the control row. If the stamp is gone, for whatever reason, an ordinary read follows.
 */
final class Witness {
    private static final long VALID_NANOS = 50_000_000;

    /** A read that began later could end too late, which would waste a round trip: 40 ms. */
    private static final long USABLE_NANOS = 40_000_000;

    /** Other clients that use the same names overwrite the witnesses. That wastes one round trip in this time: 1 s. */
    private static final long REST_NANOS = 1_000_000_000;

    /** A row that this client has written, no earlier than {@code sent}. */
    record Freed(Row row, SendTime sent) {}

    private record Check(Freed witness, ControlRow control) {}

    private final TimeSource time;
    private volatile @Nullable Freed newest;
    private volatile @Nullable Check check;
    private volatile @Nullable SendTime restStart;

    Witness(TimeSource time) {
        this.time = time;
    }

    /** Learns of a row that the database has confirmed to be free. */
    void freed(Freed row) {
        newest = row;
    }

    /** Learns that this client may write a row again. It only saves a miss, so a race does no harm. */
    void forget(byte[] id) {
        Freed freed = newest;
        Check last = check;
        if (freed != null && Arrays.equals(freed.row().id(), id)) {
            newest = null;
        }
        if (last != null && Arrays.equals(last.witness().row().id(), id)) {
            check = null;
        }
    }

    /** Returns the row that can witness a check whose read is sent after this call. */
    Optional<Freed> candidate() {
        return Optional.ofNullable(newest);
    }

    /** Learns that a read has passed the check. */
    void checked(Freed candidate, ControlRow control) {
        check = new Check(candidate, control);
    }

    /** Reads a row as if it had passed the check. Returns empty if no witness shows that. */
    Optional<Row> read(RowTable table, byte[] id) throws SQLException {
        Check last = check;
        if (last == null || !isWithin(last.witness().sent(), USABLE_NANOS) || isWithin(restStart, REST_NANOS)) {
            return Optional.empty();
        }
        Optional<Row> row = table.readBeside(last.witness().row(), last.control(), id)
                .filter(found -> isWithin(last.witness().sent(), VALID_NANOS));
        if (row.isEmpty()) {
            rest();
        }
        return row;
    }

    /** Lets the reads of the next second be ordinary ones. */
    void rest() {
        restStart = SendTime.now(time);
    }

    private boolean isWithin(@Nullable SendTime since, long nanos) {
        return since != null && since.elapsedNanos(time) < nanos;
    }
}
