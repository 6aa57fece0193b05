package io.claviger;

import io.claviger.backend.GrantFuture;
import io.claviger.backend.TimeLimitedLease;
import io.claviger.backend.UserCallbacks;
import io.claviger.engine.LimitShares;
import io.claviger.internal.holds.LockNamespace;
import io.claviger.internal.holds.LockTarget;
import io.claviger.internal.holds.ThreadHolds;
import io.claviger.spi.AcquireRequest;
import io.claviger.spi.LockBackend;
import io.claviger.spi.RunningTasks;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** A lock on a number of permits of one name, on top of any {@link LockBackend}. */
final class BackendLock extends AbstractDistributedLock implements DistributedSemaphore {
    private final LockBackend backend;
    private final int permits;
    private final int capacity;
    private final LockOptions options;
    private final boolean isLimit;

    BackendLock(LockBackend backend, String name, int permits, int capacity, LockOptions options) {
        this(backend, name, permits, capacity, options, /* isLimit= */ false);
    }

    static BackendLock ofLimit(LockBackend backend, String name, int limit, LockOptions options) {
        return new BackendLock(
                backend, name, LimitShares.permits(limit), LimitShares.CAPACITY, options, /* isLimit= */ true);
    }

    private BackendLock(
            LockBackend backend, String name, int permits, int capacity, LockOptions options, boolean isLimit) {
        super(backend.executor(), name, options);
        this.backend = backend;
        this.permits = permits;
        this.capacity = capacity;
        this.options = options;
        this.isLimit = isLimit;
    }

    @Override
    public int capacity() {
        return capacity;
    }

    @Override
    public String toString() {
        OptionalInt limit = LimitShares.limit(permits, capacity);
        return "Lock[" + name() + ", " + (limit.isPresent() ? "limit " + limit.getAsInt() : permits + " of " + capacity)
                + "]";
    }

    @Override
    public DistributedLock permits(int requested) {
        if (requested < 1 || requested > capacity) {
            throw new IllegalArgumentException(
                    "'" + name() + "' has " + capacity + " permits, so " + requested + " cannot be taken");
        }
        return new BackendLock(backend, name(), requested, capacity, options);
    }

    @Override
    public ReentrantDistributedLock asReentrantLock() {
        return new ReentrantDistributedLock(
                this,
                this::acquireUninterruptibly,
                new LockTarget(
                        LockNamespace.of(InstrumentedBackend.unwrap(backend)), name(), permits, capacity, options));
    }

    @Override
    CompletableFuture<Optional<Lease>> request(Optional<Duration> wait) {
        AcquireRequest request = new AcquireRequest(name(), permits, capacity, options, wait);
        Optional<String> error = isLimit ? backend.limitError(request) : Optional.empty();
        if (error.isPresent()) {
            return CompletableFuture.failedFuture(new RejectedException(error.get()));
        }
        // A task may need further locks to finish while its client closes.
        return ThreadHolds.isEmpty()
                ? RunningTasks.of(InstrumentedBackend.unwrap(backend)).request(() -> backend.acquire(request))
                : backend.acquire(request);
    }

    @Override
    Lease forCaller(Lease granted) {
        return options.atMost().isPresent()
                ? TimeLimitedLease.of(backend, granted, options.atMost().get())
                : granted;
    }

    /**
     * Returns a copy of an adoption's future whose dependent stages run on the executor. If the caller has cancelled
     * the copy, the adopted lease is released.
     */
    static CompletableFuture<Lease> onExecutor(Executor executor, CompletableFuture<Lease> source) {
        GrantFuture<Lease> target = GrantFuture.withdrawnBy(() -> {});
        UserCallbacks.whenDone(executor, source, (lease, failure) -> {
            if (failure != null) {
                target.completeExceptionally(UserCallbacks.cause(failure));
            } else if (!target.deliver(lease)) {
                lease.close();
            }
        });
        return target;
    }
}
