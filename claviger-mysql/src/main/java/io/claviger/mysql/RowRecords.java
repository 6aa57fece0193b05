package io.claviger.mysql;

import io.claviger.RejectedException;
import io.claviger.backend.UserCallbacks;
import io.claviger.kv.Entry;
import io.claviger.kv.ListOptions;
import io.claviger.kv.Page;
import io.claviger.kv.ReadConsistency;
import io.claviger.kv.Value;
import io.claviger.spi.DeleteRequest;
import io.claviger.spi.KeyValueBackend;
import io.claviger.spi.PutRequest;
import io.claviger.spi.WriteGuard;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;

/** The records, one in each row. Thread-safe. */
final class RowRecords implements KeyValueBackend {
    static final int MAX_KEY_BYTES = 2_048;

    /** The first byte of a state. Without it, some SQL modes would store an empty value as NULL. */
    private static final byte VALUE_MARK = 1;

    /** The memory for writes that have not ended: 64 MiB. Each counts with its value and {@link #WRITE_BYTES}. */
    private static final int MAX_PENDING_BYTES = 64 * 1024 * 1024;

    private static final int WRITE_BYTES = 1_024;

    private final StatementRunner runner;
    private final WriteOrder order;
    private final Lanes lanes;
    private final Semaphore room = new Semaphore(MAX_PENDING_BYTES);

    RowRecords(StatementRunner runner, WriteOrder order, Lanes lanes) {
        this.runner = runner;
        this.order = order;
        this.lanes = lanes;
    }

    @Override
    public CompletableFuture<Optional<Entry>> put(PutRequest request) {
        String key = request.key();
        Value value = request.value();
        Optional<Duration> ttl = request.options().timeToLive();
        byte[] state = ByteBuffer.allocate(1 + value.length())
                .put(VALUE_MARK)
                .put(value.asBytes())
                .array();
        long lifeMicros = ttl.map(length -> (length.toNanos() + 999) / 1_000).orElse(Row.NEVER);
        RecordWrite write = new RecordWrite(
                key, checkedId(key), state, lifeMicros, request.expectedVersion(), request.guard(), lanes::knownRow);
        return run(key, request.guard(), write, state.length)
                .thenApply(
                        version -> version == 0 ? Optional.empty() : Optional.of(new Entry(key, value, version, ttl)));
    }

    @Override
    public CompletableFuture<Boolean> delete(DeleteRequest request) {
        String key = request.key();
        RecordWrite write = new RecordWrite(
                key, checkedId(key), null, 0, request.expectedVersion(), request.guard(), lanes::knownRow);
        return run(key, request.guard(), write, 0).thenApply(version -> version != 0);
    }

    private CompletableFuture<Long> run(String key, Optional<WriteGuard> guard, RecordWrite write, int valueBytes) {
        if (!room.tryAcquire(WRITE_BYTES + valueBytes)) {
            return CompletableFuture.failedFuture(new RejectedException("the client has 64 MiB of writes that the"
                    + " database has not confirmed, which is the limit. Wait for earlier writes"));
        }
        Outage.Retries retries = runner.outage().retries();
        return order.add(key, guard.map(WriteGuard::name), () -> runner.call(write, retries))
                .whenComplete((version, failure) -> room.release(WRITE_BYTES + valueBytes))
                .exceptionallyCompose(
                        failure -> CompletableFuture.failedFuture(write.explain(UserCallbacks.cause(failure))));
    }

    @Override
    public CompletableFuture<Optional<Entry>> get(String key, ReadConsistency consistency) {
        return runner.call(new RecordRead(checkedId(key)))
                .thenApply(row -> Optional.of(row).filter(Row::isLive).map(RowRecords::entry));
    }

    @Override
    public CompletableFuture<Page> list(String prefix, ListOptions options) {
        return runner.call(table -> {
            RowTable.RowPage page = table.page(id(prefix), id(options.after()), options.limit());
            List<Row> rows = page.rows();
            return new Page(
                    rows.stream().filter(Row::isLive).map(RowRecords::entry).toList(),
                    page.hasMore() ? Optional.of(key(rows.get(rows.size() - 1))) : Optional.empty());
        });
    }

    private static Entry entry(Row row) {
        byte[] state = Objects.requireNonNull(row.state());
        return new Entry(
                key(row),
                Value.bytes(Arrays.copyOfRange(state, 1, state.length)),
                row.version(),
                row.due() == Row.NEVER
                        ? Optional.empty()
                        : Optional.of(Duration.of(row.due() - row.now(), ChronoUnit.MICROS)));
    }

    private static String key(Row row) {
        return new String(row.id(), 1, row.id().length - 1, StandardCharsets.UTF_8);
    }

    private static byte[] id(String key) {
        return ("R" + key).getBytes(StandardCharsets.UTF_8);
    }

    private static byte[] checkedId(String key) {
        byte[] id = id(key);
        if (id.length - 1 > MAX_KEY_BYTES) {
            throw new IllegalArgumentException(
                    "in MySQL and MariaDB, a key has at most 2,048 bytes of UTF-8, but this one has "
                            + (id.length - 1));
        }
        return id;
    }
}
