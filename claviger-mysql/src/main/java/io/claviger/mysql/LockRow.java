package io.claviger.mysql;

import io.claviger.RejectedException;
import io.claviger.engine.ClaimLookupResult;
import io.claviger.engine.Command;
import io.claviger.engine.CorruptDataException;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.engine.LockView;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The engine of one name, from the read of its row to the write. It is thrown away after the write, and after a conflict.
 *
 * <p>The state in the row is the time at which the name came into use, followed by a snapshot of the engine. Clients of
 * different releases share it, so {@code StoredFormatTest} fails if these bytes change.
 */
final class LockRow {
    /** The id of a longer name ends in its hash. */
    private static final int MAX_PLAIN_ID_BYTES = 1_984;

    private static final long NANOS_PER_MICRO = 1_000;

    /** The column {@code due} is rounded up to this, so that most writes leave its index alone: 10 min. */
    private static final long DUE_STEP_MICROS = 600_000_000;

    private final Row row;
    private final LockMachine machine;

    /** The server's time at which the engine's time is 0. A claim has room for only 17 years. */
    private final long origin;

    private boolean isChanged;
    private boolean hasGranted;

    /** Restores the engine, and ends what had expired at the time of the read. */
    LockRow(Row row) {
        this(row, /* keepsWaiters= */ true);
    }

    private LockRow(Row row, boolean keepsWaiters) {
        this.row = row;
        byte[] state = row.state();
        this.machine = state == null ? new LockMachine(row.version(), 0) : restore(row.id(), state);
        this.origin = state == null ? row.now() : ByteBuffer.wrap(state).getLong();
        if (!keepsWaiters) {
            // The last one first, or those behind a large request would get their permits.
            view(Integer.MAX_VALUE).stream()
                    .flatMap(lock -> lock.waiters().reversed().stream())
                    .forEach(waiter -> {
                        var _ = applyAt(
                                machine.nowNanos(),
                                new Command.Withdraw(Origin.unnumbered(waiter.session()), waiter.key()));
                    });
        }
        // Tokens follow the clock, so they also grow over a restore, a failover and the deletion of the row.
        this.isChanged = ((Event.Ticked) apply(new Command.RaiseCounters(row.now()))).expired() > 0;
    }

    /** Returns an engine that grants nothing when a holder ends. A waiter that misses its claim queues again. */
    static LockRow withoutWaiters(Row row) {
        return new LockRow(row, /* keepsWaiters= */ false);
    }

    @SuppressWarnings("UnusedException") // The exceptions of the API have no cause.
    private static LockMachine restore(byte[] id, byte[] state) {
        try {
            return LockMachine.restore(
                    ByteBuffer.wrap(state)
                            .position(Math.min(Long.BYTES, state.length))
                            .slice(),
                    0);
        } catch (CorruptDataException unreadable) {
            throw new RejectedException("the row '" + new String(id, StandardCharsets.UTF_8)
                    + "' of the table claviger cannot be read (" + unreadable.getMessage()
                    + "). If it is damaged, stop the holders of this lock, and delete the row");
        }
    }

    static byte[] id(String name) {
        byte[] id = ("L" + name).getBytes(StandardCharsets.UTF_8);
        if (id.length <= MAX_PLAIN_ID_BYTES) {
            return id;
        }
        try {
            byte[] hash = HexFormat.of()
                    .formatHex(MessageDigest.getInstance("SHA-256").digest(id))
                    .getBytes(StandardCharsets.US_ASCII);
            return ByteBuffer.allocate(MAX_PLAIN_ID_BYTES + hash.length)
                    .put(id, 0, MAX_PLAIN_ID_BYTES)
                    .put(hash)
                    .array();
        } catch (NoSuchAlgorithmException impossible) {
            throw new AssertionError("every JDK has SHA-256", impossible);
        }
    }

    /** Returns the start that the ids of all names with a prefix share. */
    static byte[] idPrefix(String prefix) {
        byte[] id = id(prefix);
        return Arrays.copyOf(id, Math.min(id.length, MAX_PLAIN_ID_BYTES));
    }

    /** Returns the engine, for queries. */
    LockMachine machine() {
        return machine;
    }

    Optional<ClaimLookupResult> claim(OwnerKey key) {
        return machine.claim(key);
    }

    /** Returns the state of the name; empty if it is free. */
    Optional<LockView> view(int maxWaiters) {
        return machine.locks("", "", 1, maxWaiters).stream().findFirst();
    }

    Event.Reply apply(Command command) {
        isChanged = true;
        List<Event> events = applyAt((row.now() - origin) * NANOS_PER_MICRO, command);
        hasGranted |= events.stream().anyMatch(event -> event instanceof Event.Granted);
        return (Event.Reply) events.get(0);
    }

    /** Returns the row as it was read. */
    Row read() {
        return row;
    }

    /** Returns whether the engine has made a grant since the read. */
    boolean hasGranted() {
        return hasGranted;
    }

    private List<Event> applyAt(long nanos, Command command) {
        return machine.apply(machine.lastIndex() + 1, nanos, command);
    }

    /** Returns whether the engine differs from the row. */
    boolean isChanged() {
        return isChanged;
    }

    void setChanged(boolean changed) {
        isChanged = changed;
    }

    /** Returns the bytes for the column {@code state}. */
    byte[] encode() {
        byte[] snapshot = machine.snapshot();
        return ByteBuffer.allocate(Long.BYTES + snapshot.length)
                .putLong(origin)
                .put(snapshot)
                .array();
    }

    /** Writes the row if the engine has changed, as {@link RowAccess#write} does, and returns the row as it is now. */
    Row write(RowAccess rows, Consumer<SQLException> onFailure) throws SQLException {
        if (!isChanged) {
            return row;
        }
        long version = Math.max(row.nextVersion(), machine.lastToken());
        byte[] state = machine.claimCount() == 0 ? null : encode();
        long end = state == null ? row.now() : origin + runToEnd() / NANOS_PER_MICRO;
        long due = (end / DUE_STEP_MICROS + 1) * DUE_STEP_MICROS;
        return rows.write(new RowChange(row, RowTable.Write.of(version, state, due), Optional.empty(), onFailure));
    }

    /**
     * Lets all claims expire, and returns the engine's time then. If no client comes back, the row can be deleted after that.
     * Minimum hold times and hand-offs can outlast the sessions.
     */
    private long runToEnd() {
        long next = machine.nowNanos() + machine.maxLeaseNanos();
        while (machine.claimCount() > 0 && next != Long.MAX_VALUE) {
            var unused = applyAt(next, new Command.Tick());
            next = machine.nextTickNanos();
        }
        return machine.nowNanos();
    }
}
