package io.claviger.mysql;

import io.claviger.IndeterminateException;
import io.claviger.engine.LockMachine;
import io.claviger.engine.SessionView;
import io.claviger.spi.WriteGuard;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One put or deletion of a record, over all its tries. They all write the same stamp, by which a later try recognizes an earlier
 * one whose response was lost (SPEC K4). The result is the new version, or 0 if the record is not as expected.
 */
final class RecordWrite implements ShareableWork<Long> {
    /** A larger value is written alone, so that a shared statement stays far below the server's limit for a packet. */
    private static final int MAX_SHARED_BYTES = 4 * 1024;

    private final long stamp = Row.randomId();
    private final String key;
    private final byte[] id;
    private final byte @Nullable [] state;
    private final long lifeMicros;
    private final OptionalLong expectedVersion;
    private final Optional<WriteGuard> guard;
    private final Function<String, Optional<Row>> knownLocks;
    private volatile boolean isFirstTry = true;

    /** The stamp that a try without a response has expected; null if there was none. */
    private volatile @Nullable Long unconfirmed;

    /**
     * @param state null for a deletion, which keeps the row and so its version
     * @param knownLocks returns the row of a lock as this client has last seen it
     */
    RecordWrite(
            String key,
            byte[] id,
            byte @Nullable [] state,
            long lifeMicros,
            OptionalLong expectedVersion,
            Optional<WriteGuard> guard,
            Function<String, Optional<Row>> knownLocks) {
        this.key = key;
        this.id = id;
        this.state = state;
        this.lifeMicros = lifeMicros;
        this.expectedVersion = expectedVersion;
        this.guard = guard;
        this.knownLocks = knownLocks;
    }

    @Override
    public Long run(RowTable table) throws SQLException {
        boolean mayGuess = isFirstTry;
        isFirstTry = false;
        return readAndWrite(table, guard.filter(lock -> mayGuess).flatMap(this::knownAsHeld));
    }

    @Override
    public List<byte[]> sharedIds() {
        if (state != null && state.length > MAX_SHARED_BYTES) {
            return List.of();
        }
        return guard.map(lock -> List.of(id, LockRow.id(lock.name()))).orElse(List.of(id));
    }

    @Override
    public Decision<Long> beforeSharedRead() {
        isFirstTry = false;
        return rows -> readAndWrite(rows, Optional.empty());
    }

    private Optional<Row> knownAsHeld(WriteGuard condition) {
        return knownLocks
                .apply(condition.name())
                .filter(lock -> heldUntil(lock, condition).isPresent());
    }

    /** @param knownLock saves the read of the guard's row, if a write follows that checks its stamp */
    private Long readAndWrite(RowAccess table, Optional<Row> knownLock) throws SQLException {
        Row row = table.readToWrite(id, Duration.ZERO);
        if (row.stamp() == stamp) {
            return row.version();
        }
        Long earlier = unconfirmed;
        long current = row.isLive() ? row.version() : 0;
        boolean isExpected = expectedVersion.orElse(current) == current && (state != null || current != 0);
        if (earlier != null && (earlier != row.stamp() || !isExpected)) {
            throw new IllegalStateException("its response was lost, and the record has changed since");
        }
        Optional<Row> lock = Optional.empty();
        // A client that pauses before its write must use neither a record nor a grant that has expired meanwhile.
        long notAfter = current == 0 ? Row.NEVER : row.due();
        if (guard.isPresent()) {
            WriteGuard condition = guard.get();
            lock = isExpected && knownLock.isPresent()
                    ? knownLock
                    : Optional.of(table.readToWrite(LockRow.id(condition.name()), Duration.ZERO));
            notAfter = Math.min(notAfter, heldUntil(lock.get(), condition).orElseThrow(() -> condition.refused(key)));
        }
        if (!isExpected) {
            return 0L;
        }
        if (lock.isPresent() && row.stamp() == Row.ABSENT) {
            // One statement cannot insert a row and update another, so the record first gets a row without a value.
            RowTable.Write empty = RowTable.Write.of(row.nextVersion(), null, row.now());
            row = table.write(new RowChange(row, empty, Optional.empty(), failed -> {}));
        }
        RowTable.Write write =
                new RowTable.Write(stamp, row.nextVersion(), state, lifeMicros, /* countsFromWrite= */ true, notAfter);
        long expectedStamp = row.stamp();
        return table.write(new RowChange(row, write, lock, failed -> writeFailed(failed, expectedStamp)))
                .version();
    }

    private void writeFailed(SQLException failed, long expectedStamp) {
        if (!MySqlErrorClassifier.isConflict(failed)) {
            unconfirmed = expectedStamp;
        }
    }

    /** Returns the server's time at which the grant of a guard ends, unless it is renewed; empty if it is not held. */
    private static Optional<Long> heldUntil(Row lock, WriteGuard condition) {
        LockMachine machine = new LockRow(lock).machine();
        long token = condition.token().value();
        return machine.holders(condition.name(), Integer.MAX_VALUE).stream()
                .filter(grant -> grant.token() == token && !grant.revoked() && !grant.parked() && !grant.kept())
                .findFirst()
                .map(held -> machine.sessions().stream()
                        .filter(session -> session.id() == held.session())
                        .mapToLong(SessionView::leftNanos)
                        .reduce(held.leaseLeftNanos(), Math::min))
                .map(leftNanos -> lock.now() + leftNanos / 1_000);
    }

    /** Returns the exception for the caller. After a try without a response, no failure proves that nothing was written. */
    Throwable explain(Throwable failure) {
        return unconfirmed == null
                ? failure
                : new IndeterminateException("the record '" + key + "' was perhaps "
                        + (state == null ? "deleted: " : "written: ") + failure.getMessage());
    }
}
