package io.claviger.dynamodb.locks;

import io.claviger.Capability;
import io.claviger.Holder;
import io.claviger.Lease;
import io.claviger.LockChange;
import io.claviger.LockOptions;
import io.claviger.RejectedException;
import io.claviger.dynamodb.items.DynamoLockClaim;
import io.claviger.dynamodb.items.DynamoLockTable;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.GrantVersionCodec;
import io.claviger.dynamodb.items.LockItemLayout;
import io.claviger.dynamodb.items.NativeItemLayout;
import io.claviger.kv.RecordChange;
import io.claviger.spi.AcquireRequest;
import io.claviger.spi.ChangeFeed;
import io.claviger.spi.KeyValueBackend;
import io.claviger.spi.LockBackend;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource;
import io.claviger.spi.WatchRequest;
import io.claviger.watch.PollingChangeFeed;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The locks of one client in one table. A {@link LockQueue} for each name has the client's requests and leases. All
 * queues run on the client's {@link BackendEventLoop}.
 */
public final class DynamoBackend implements LockBackend {
    /** The timeout of a call is the lease divided by this. So a renewal that times out leaves time for another. */
    private static final long CALL_TIMEOUT_DIVISOR = 3;

    /**
     * The maximum timeout of a call, for very long leases: 30 s. After that time the SDK closes a silent connection.
     */
    private static final long MAX_CALL_NANOS = 30_000_000_000L;

    /** The minimum timeout of a call on which no lease depends: 10 s. */
    private static final long MIN_QUERY_NANOS = 10_000_000_000L;

    /** A release, a hand-off or an adoption is retried for one and a half timeouts, but at least this long within the lease. */
    private static final long MIN_RETRY_TIMEOUT_NANOS = 10_000_000_000L;

    /** How long {@link #close} waits until all locks of the client are free, while the table is fast. */
    private static final long CLOSE_TIMEOUT_NANOS = 5_000_000_000L;

    /**
     * The maximum number of consecutive calls that releasing a lock needs: an acquire in flight, its token, the
     * release.
     */
    private static final long CLOSE_CALLS = 3;

    /**
     * How many unused names the client remembers, each with the last known state of its item. With it, a repeated try
     * can take over from a crashed holder sooner.
     */
    private static final int MAX_IDLE = 10_000;

    /** The position in a version where its last 12 characters begin. They are random and serve as the slot of a grant. */
    private static final int SLOT_OFFSET = 24;

    private final DynamoSettings settings;
    private final DynamoLockTable table;
    private final LockItemLayout layout;
    private final TimeSource time;
    private final BackendEventLoop loop;
    private final RandomSource random;
    private final Optional<KeyValueBackend> keyValues;
    private final AtomicBoolean closed = new AtomicBoolean();
    private final RequestConcurrencyLimiter limiter;
    private final DynamoClockEstimator serviceClock;
    private final WarningRateLimiter warnings;
    private final Set<DynamoGrant> leases = ConcurrentHashMap.newKeySet();

    /** How long the table took for its last response. */
    private volatile long responseNanos;

    /** Whether the program has asked for records, a job or a pool. Until then, it counts as one that only locks. */
    private volatile boolean recordsRequested;

    /** The queues in use, by name. This map and {@code idle} are used on the loop only. */
    private final Map<String, LockQueue> queues = new HashMap<>();

    private final Map<String, LockQueue> idle = new LinkedHashMap<>();

    public DynamoBackend(
            DynamoSettings settings,
            DynamoLockTable table,
            LockItemLayout layout,
            TimeSource time,
            BackendEventLoop loop,
            RandomSource random) {
        this(settings, table, layout, time, loop, random, Optional.empty());
    }

    /**
     * Creates a backend that may also have records.
     *
     * @param records creates the key-value store of this backend, if the layout supports one
     */
    public DynamoBackend(
            DynamoSettings settings,
            DynamoLockTable table,
            LockItemLayout layout,
            TimeSource time,
            BackendEventLoop loop,
            RandomSource random,
            Optional<Function<DynamoBackend, KeyValueBackend>> records) {
        this.settings = settings;
        this.table = table;
        this.layout = layout;
        this.time = time;
        this.loop = loop;
        this.random = random;
        this.limiter = new RequestConcurrencyLimiter(loop);
        this.serviceClock = new DynamoClockEstimator(time);
        this.warnings = new WarningRateLimiter(settings, time);
        this.keyValues = records.map(create -> create.apply(this));
    }

    @Override
    public Set<Capability> capabilities() {
        return layout.capabilities();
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
    public boolean hasPools() {
        recordsRequested = true;
        return layout instanceof NativeItemLayout;
    }

    @Override
    public KeyValueBackend keyValues() {
        recordsRequested = true;
        return keyValues.orElseThrow(() -> new UnsupportedOperationException(lacks(Capability.KEY_VALUE)));
    }

    @Override
    public String lacks(Capability capability) {
        String prefix = "the layout of this table has no ";
        return switch (capability) {
            case SEMAPHORES -> prefix + "semaphores" + otherTable("native");
            case READ_WRITE_LOCKS -> prefix + "reader-writer locks" + otherTable("native");
            case KEY_VALUE -> prefix + "records" + otherTable("native");
            default -> "a table of DynamoDB's has no " + capability;
        };
    }

    private static String otherTable(String layout) {
        return "; the layout " + layout + " has them. Create another table (claviger table create NAME --layout "
                + layout + "), and use the address dynamodb:NAME?layout=" + layout;
    }

    @Override
    public String toString() {
        return table + (isClosed() ? ", closed" : "");
    }

    public boolean isClosed() {
        return closed.get();
    }

    // ------------------------------------------------------------------------------------------ requests of the caller

    @Override
    public Optional<String> limitError(AcquireRequest requested) {
        requested.options().lease().ifPresent(DynamoLockClaim::checkLease);
        return RenewalLoadEstimator.limitError(
                new DynamoLockRequest(requested, leaseNanos(requested.options())), settings.label());
    }

    @Override
    public CompletableFuture<Optional<Lease>> acquire(AcquireRequest requested) {
        Optional<String> error = nameError(requested.name());
        if (error.isPresent()) {
            return CompletableFuture.failedFuture(new RejectedException(error.get()));
        }
        requested.options().lease().ifPresent(DynamoLockClaim::checkLease);
        DynamoLockRequest request = new DynamoLockRequest(requested, leaseNanos(requested.options()));
        request.outcome().whenComplete((lease, failure) -> {
            if (request.outcome().isCancelled()) {
                onLoop(() -> queue(requested.name()).withdraw(request));
            }
        });
        onLoop(() -> {
            if (closed.get()) {
                request.fail(new RejectedException("the client is closed"));
            } else {
                begin(requested.name(), request.outcome(), queue -> queue.acquire(request));
            }
        });
        return request.outcome();
    }

    @Override
    public CompletableFuture<Lease> adopt(String text) {
        LockItemLayout.ParsedHandOff handOff = layout.parseHandOff(text);
        CompletableFuture<Lease> outcome = new CompletableFuture<>();
        onLoop(() -> {
            if (closed.get()) {
                outcome.completeExceptionally(new RejectedException("the client is closed"));
            } else {
                begin(handOff.name(), outcome, queue -> adopt(queue, handOff, outcome));
            }
        });
        return outcome;
    }

    private void adopt(LockQueue queue, LockItemLayout.ParsedHandOff handOff, CompletableFuture<Lease> outcome) {
        HandOffAdopter adoption = new HandOffAdopter(this, queue, handOff);
        adoption.outcome().whenComplete((lease, failure) -> {
            if (failure != null) {
                outcome.completeExceptionally(failure);
            } else if (!outcome.complete(lease)) {
                lease.close();
            }
        });
        adoption.begin();
    }

    /** Begins a call in the queue of its name. Called on the loop. */
    private void begin(String name, CompletableFuture<?> call, Consumer<LockQueue> first) {
        LockQueue queue = queue(name);
        queue.scope().begin(call, () -> first.accept(queue));
    }

    @Override
    public CompletableFuture<List<Holder>> holders(String name) {
        Optional<String> error = nameError(name);
        return closed.get() || error.isPresent()
                ? CompletableFuture.failedFuture(new RejectedException(error.orElse("the client is closed")))
                : new HoldersQuery(this, name).query();
    }

    @Override
    public CompletableFuture<Map<String, List<Holder>>> holdersByPrefix(String prefix, int maxNames) {
        Optional<String> error = nameError(prefix);
        return closed.get() || error.isPresent()
                ? CompletableFuture.failedFuture(new RejectedException(error.orElse("the client is closed")))
                : new HoldersPrefixScan(this, table, prefix, maxNames).scanAfter("");
    }

    @Override
    public boolean isClientClosed() {
        return isClosed();
    }

    @Override
    public ChangeFeed<LockChange> watchLocks(WatchRequest request) {
        return PollingChangeFeed.ofLocks(this, settings.withPollInterval(request), new WatchFailureHandler(this));
    }

    @Override
    public ChangeFeed<RecordChange> watchRecords(WatchRequest request) {
        return PollingChangeFeed.ofRecords(this, settings.withPollInterval(request), new WatchFailureHandler(this));
    }

    /** Accepts a write of a record under a lock, and returns at once; see {@link GuardedWriteQueue}. */
    public <T> CompletableFuture<T> guardedWrite(
            String name, Function<GuardedWriteQueue.TransactionSender, CompletableFuture<T>> write) {
        CompletableFuture<T> result = new CompletableFuture<>();
        onLoop(() -> begin(name, result, queue -> queue.writes().accept(write, result)));
        return result;
    }

    /** Returns the reason why a name cannot be locked in this layout; empty = it can. */
    Optional<String> nameError(String name) {
        int bytes = name.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > layout.maxNameBytes()) {
            return Optional.of("a name has at most " + layout.maxNameBytes()
                    + " bytes in a DynamoDB table, but this one has " + bytes);
        }
        if (name.startsWith(LockItemLayout.RESERVED)) {
            return Optional.of("names that begin with '" + LockItemLayout.RESERVED + "' are kept for tokens, so '"
                    + name + "' cannot be locked; choose another name");
        }
        return Optional.empty();
    }

    // ------------------------------------------------------------------------------------------ closing

    @Override
    public void close() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        // Notify the holders first: another client may be granted a lock as soon as it is released (S7).
        List.copyOf(leases).forEach(DynamoGrant::clientClosed);
        CompletableFuture<?> released = new CompletableFuture<>();
        onLoop(() -> releaseAll(released));
        if (loop.isCurrent()) {
            released.whenComplete((all, failure) -> table.close());
            return;
        }
        try {
            released.get(CLOSE_TIMEOUT_NANOS + CLOSE_CALLS * responseNanos, TimeUnit.NANOSECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException unconfirmed) {
            // The locks that are not released yet expire by themselves.
            released.cancel(false);
        }
        table.close();
    }

    private void releaseAll(CompletableFuture<?> released) {
        List<LockQueue> all = List.copyOf(queues.values());
        all.forEach(queue -> queue.failAll(new RejectedException("the client was closed")));
        CompletableFuture<?>[] ends = leases.stream()
                .map(lease -> lease.startRelease(Math.max(0, lease.leftNanos()), false))
                .toArray(CompletableFuture<?>[]::new);
        List<CompletableFuture<?>> drained =
                all.stream().<CompletableFuture<?>>map(LockQueue::whenDrained).toList();
        CompletableFuture.allOf(ends)
                .thenCombine(CompletableFuture.allOf(drained.toArray(CompletableFuture<?>[]::new)), (a, b) -> null)
                .whenComplete((ended, never) -> released.complete(null));
    }

    // ------------------------------------------------------------------------------------------ for queues and leases

    DynamoSettings settings() {
        return settings;
    }

    public LockItemLayout layout() {
        return layout;
    }

    public RandomSource random() {
        return random;
    }

    /** Returns the estimate of DynamoDB's own time. */
    public DynamoClockEstimator serviceClock() {
        return serviceClock;
    }

    WarningRateLimiter warnings() {
        return warnings;
    }

    /** Returns how long the table took for its last response. */
    long responseNanos() {
        return responseNanos;
    }

    RequestConcurrencyLimiter limiter() {
        return limiter;
    }

    boolean isOnLoop() {
        return loop.isCurrent();
    }

    public void onLoop(Runnable task) {
        loop.execute(task);
    }

    /** Sends a request. The receiver always gets an outcome, on any thread, and must not throw. */
    void send(Function<DynamoLockTable, CompletableFuture<DynamoOutcome>> request, Consumer<DynamoOutcome> receiver) {
        SendTime sent = SendTime.now(time);
        CompletableFuture.completedFuture(table)
                .thenCompose(request)
                .thenApply(outcome -> measured(sent, outcome))
                .exceptionally(DynamoOutcome.Failed::ofFault)
                .thenAccept(receiver);
    }

    private DynamoOutcome measured(SendTime sent, DynamoOutcome outcome) {
        if (!(outcome instanceof DynamoOutcome.Failed)) {
            responseNanos = time.nanoTime() - sent.nanos();
        }
        if (outcome instanceof DynamoOutcome.Success success) {
            serviceClock.addSample(success.serviceMillis(), sent);
        } else if (outcome instanceof DynamoOutcome.ConditionFailed refused) {
            serviceClock.addSample(refused.serviceMillis(), sent);
        }
        return outcome;
    }

    /** Reads an item. The future completes on any thread. */
    public CompletableFuture<DynamoOutcome> read(String key, long timeoutNanos) {
        return table.read(key, timeoutNanos);
    }

    /** Reads a page of a scan. Its duration says nothing about other requests, so it is not measured. */
    CompletableFuture<DynamoOutcome> scan(String prefix, String after) {
        return table.scan(prefix, after, MAX_CALL_NANOS);
    }

    /**
     * Whether this client waits for the last write of a job after an outage (O28). In the layout native, a program that
     * only locks cannot repeat a job, and so is not delayed.
     */
    boolean waitsForLastWrites() {
        return recordsRequested || !(layout instanceof NativeItemLayout);
    }

    /** Whether this client has got a grant, and has neither released it nor handed it off. */
    public boolean hasGrant(String name, long token) {
        return grantsOf(name).stream().anyMatch(grant -> grant.token() == token);
    }

    List<DynamoGrant> grantsOf(String name) {
        return leases.stream().filter(grant -> grant.name().equals(name)).toList();
    }

    void register(DynamoGrant lease) {
        leases.add(lease);
        if (closed.get()) {
            // The client was closed before this lease was in the set, so close() may have missed it.
            lease.clientClosed();
            lease.startRelease(Math.max(0, lease.leftNanos()), false);
        }
    }

    void unregister(DynamoGrant lease) {
        leases.remove(lease);
    }

    /** Removes a queue that has nothing to do. The state of its item is remembered for a while. */
    void idle(LockQueue queue) {
        if (!queue.isIdle() || !queues.remove(queue.name(), queue)) {
            return;
        }
        idle.put(queue.name(), queue);
        if (idle.size() > MAX_IDLE) {
            idle.remove(idle.keySet().iterator().next());
        }
    }

    /** Removes a queue whose state is unknown. The next call for its name gets a new one. */
    void forget(LockQueue queue) {
        queues.remove(queue.name(), queue);
        idle.remove(queue.name(), queue);
    }

    private LockQueue queue(String name) {
        LockQueue known = idle.remove(name);
        return queues.computeIfAbsent(name, unknown -> known == null ? new LockQueue(this, name) : known);
    }

    /** Returns the version for the write that makes a grant. It shows a {@link HoldersQuery} whether a token allocation follows. */
    String firstVersion(String name) {
        return layout.counterKey(name).isPresent()
                ? GrantVersionCodec.withAllocationMark(random.version())
                : random.version();
    }

    /** Creates a claim with a new version. If the name has several permits, the claim gets a new slot as well. */
    DynamoLockClaim claim(DynamoLockRequest request) {
        AcquireRequest requested = request.requested;
        String version = firstVersion(requested.name());
        return withLeaseEnd(new DynamoLockClaim(
                requested.name(),
                request.isMutex()
                        ? ""
                        : RenewalLoadEstimator.slotPrefix(requested.options()) + version.substring(SLOT_OFFSET),
                version,
                requested.permits(),
                requested.capacity(),
                request.leaseNanos,
                settings.label(),
                requested.options().actor().orElse(""),
                requested
                        .options()
                        .atLeast()
                        .map(minimum ->
                                time.wallMillis() + minimum.plusNanos(999_999).toMillis())
                        .orElse(0L),
                0));
    }

    /** Returns the same claim with the end of a lease that begins now. The caller must count the lease from this moment or earlier. */
    DynamoLockClaim withLeaseEnd(DynamoLockClaim claim) {
        return withLeaseEnd(claim, 0);
    }

    /** Returns the same claim with the end of a lease that begins at most {@code laterNanos} from now. */
    DynamoLockClaim withLeaseEnd(DynamoLockClaim claim, long laterNanos) {
        if (claim.leaseNanos() == 0) {
            return claim;
        }
        return layout.stamped(claim.endingAt(serviceClock.endMillis(claim.leaseNanos() + laterNanos)));
    }

    long leaseNanos(LockOptions options) {
        return options.lease().map(Duration::toNanos).orElse(settings.leaseNanos());
    }

    /** Returns the timeout of a call that reads or writes records, or lists holders. */
    public long queryNanos() {
        return Math.max(MIN_QUERY_NANOS, callNanos(settings.leaseNanos()));
    }

    long callNanos(long leaseNanos) {
        return Math.min(leaseNanos / CALL_TIMEOUT_DIVISOR, MAX_CALL_NANOS);
    }

    long retryTimeoutNanos(long leaseNanos) {
        return Math.min(
                leaseNanos, Math.max(MIN_RETRY_TIMEOUT_NANOS, callNanos(leaseNanos) * CALL_TIMEOUT_DIVISOR / 2));
    }
}
