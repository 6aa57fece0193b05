package io.claviger.mysql;

import io.claviger.Capability;
import io.claviger.Holder;
import io.claviger.Lease;
import io.claviger.backend.EncodedHandOff;
import io.claviger.engine.LimitShares;
import io.claviger.engine.LockView;
import io.claviger.spi.AcquireRequest;
import io.claviger.spi.KeyValueBackend;
import io.claviger.spi.LockBackend;
import io.claviger.spi.TimeSource;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/** The client of a MySQL or MariaDB database. Thread-safe. */
final class RowBackend implements LockBackend {
    /** The time between two sweeps: 1 min. They also keep an idle connection open, and notice a failover. */
    private static final long SWEEP_INTERVAL_NANOS = 60_000_000_000L;

    /** How long {@link #close} waits for a database that fails: 1 s. */
    private static final long CLOSE_OUTAGE_NANOS = 1_000_000_000L;

    private static final long CLOSE_POLL_NANOS = 1_000_000;

    private final MySqlSettings settings;
    private final StatementRunner runner;
    private final PrimaryTracker primary;
    private final TimeSource time;
    private final Lanes lanes;
    private final WriteOrder writes = new WriteOrder();
    private final KeyValueBackend records;
    private final RowContext context;
    private volatile TimeSource.Timer nextSweep;

    RowBackend(MySqlSettings settings, StatementRunner runner, PrimaryTracker primary, TimeSource time) {
        this.primary = primary;
        this.settings = settings;
        this.runner = runner;
        this.time = time;
        this.lanes = new Lanes(runner, time, settings.sessionTtl());
        this.records = new RowRecords(runner, writes, lanes);
        this.context = new RowContext(this, settings, time, runner.outage(), lanes, writes);
        this.nextSweep = time.schedule(this::sweep, SWEEP_INTERVAL_NANOS);
    }

    @Override
    public Set<Capability> capabilities() {
        return EnumSet.of(
                Capability.FIFO_QUEUE,
                Capability.SEMAPHORES,
                Capability.READ_WRITE_LOCKS,
                Capability.HAND_OFF,
                Capability.KEY_VALUE);
    }

    @Override
    public boolean limitsGrants() {
        return true;
    }

    @Override
    public Executor executor() {
        return settings.executor();
    }

    @Override
    public TimeSource time() {
        return time;
    }

    @Override
    public CompletableFuture<Optional<Lease>> acquire(AcquireRequest request) {
        return new RowRequest(context, request, Optional.empty()).start();
    }

    @Override
    public Optional<String> limitError(AcquireRequest request) {
        return LimitShares.limit(request.permits(), request.capacity()).stream()
                .filter(limit -> limit > RowRequest.MAX_CLAIMS)
                .mapToObj(limit ->
                        "the limit " + limit + " is too large for MySQL and MariaDB: '" + request.name() + "' can have "
                                + RowRequest.MAX_CLAIMS + " holders and waiters. Use a smaller limit or several names")
                .findFirst();
    }

    @Override
    public CompletableFuture<Lease> adopt(String text) {
        EncodedHandOff parked = EncodedHandOff.decode(text);
        AcquireRequest request = new AcquireRequest(parked.name(), 1, 1, parked.options(), Optional.empty());
        return new RowRequest(context, request, Optional.of(parked.ticket()))
                .start()
                .thenApply(Optional::orElseThrow);
    }

    @Override
    public CompletableFuture<List<Holder>> holders(String name) {
        return runner.call(table -> LockQueries.read(table, name, row -> row.view(0))
                .map(LockQueries::holders)
                .orElse(List.of()));
    }

    @Override
    public CompletableFuture<Map<String, List<Holder>>> holdersByPrefix(String prefix, int enough) {
        return runner.call(table ->
                LockQueries.list(
                                table,
                                prefix,
                                "",
                                enough,
                                row -> row.view(0).filter(lock -> lock.name().startsWith(prefix)))
                        .stream()
                        .collect(Collectors.toMap(LockView::name, LockQueries::holders)));
    }

    @Override
    public KeyValueBackend keyValues() {
        return records;
    }

    /** Deletes unused rows. A failure is also one of the client's calls, which report it, and the next sweep makes up for it. */
    private void sweep() {
        runner.tryOnce(
                        /* isUrgent= */ false, table -> {
                            primary.track(table, table.control());
                            return table.sweep();
                        })
                .whenComplete((deleted, failure) -> {
                    if (!isClientClosed()) {
                        boolean hasMore = failure == null && deleted == RowTable.SWEEP_ROWS;
                        nextSweep = time.schedule(this::sweep, hasMore ? 0 : SWEEP_INTERVAL_NANOS);
                    }
                });
    }

    /** Reads the row of a name now. A test in virtual time cannot wait for the next heartbeat. */
    void poll(String name) {
        lanes.wake(name);
    }

    /** Returns whether nothing happens until time passes or a call comes. */
    boolean isIdle() {
        return runner.isIdle();
    }

    @Override
    public boolean isClientClosed() {
        return lanes.isClosed();
    }

    /** Waits for the releases and for the accepted writes, at most for the connect timeout. */
    @Override
    public void close() {
        lanes.close();
        nextSweep.cancel();
        // An interrupt would end each wait at once.
        boolean wasInterrupted = Thread.interrupted();
        long start = System.nanoTime();
        while (!(lanes.isEmpty() && writes.isEmpty()) && System.nanoTime() - start < closeTimeoutNanos()) {
            LockSupport.parkNanos(CLOSE_POLL_NANOS);
        }
        runner.close();
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private long closeTimeoutNanos() {
        return runner.outage().cause().isPresent()
                ? CLOSE_OUTAGE_NANOS
                : settings.connectTimeout().toNanos();
    }

    @Override
    public String toString() {
        return settings.source().toString();
    }
}
