package io.claviger;

import io.claviger.backend.LeaseWrapper;
import io.claviger.backend.UserCallbacks;
import io.claviger.engine.EngineLimits;
import io.claviger.internal.holds.AcquiredLeases;
import io.claviger.internal.holds.ThreadHolds;
import io.claviger.kv.KeyValueStore;
import io.claviger.spi.BackendLease;
import io.claviger.spi.LockBackend;
import io.claviger.spi.RunningTasks;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Implements {@link LockClient} on top of any {@link LockBackend}. */
final class BackendLockClient implements LockClient {
    private final LockBackend backend;

    BackendLockClient(LockBackend backend) {
        this.backend = backend;
    }

    @Override
    public DistributedLock lock(String name, LockOptions options) {
        return new BackendLock(backend, checkName(name), 1, 1, options);
    }

    @Override
    public DistributedSemaphore semaphore(String name, int capacity, LockOptions options) {
        require(Capability.SEMAPHORES);
        if (capacity < 1) {
            throw new IllegalArgumentException("a capacity is at least 1, but this is " + capacity);
        }
        return new BackendLock(backend, checkName(name), 1, capacity, options);
    }

    @Override
    public DistributedLock limit(String name, int limit, LockOptions options) {
        require(Capability.SEMAPHORES);
        return BackendLock.ofLimit(backend, checkName(name), limit, options);
    }

    @Override
    public DistributedReadWriteLock readWriteLock(String name, LockOptions options) {
        require(Capability.READ_WRITE_LOCKS);
        int all = EngineLimits.READ_WRITE_CAPACITY;
        DistributedLock read = new BackendLock(backend, checkName(name), 1, all, options);
        DistributedLock write = new BackendLock(backend, name, all, all, options);
        return new ReadWriteLockPair(name, read, write);
    }

    @Override
    public Lease adopt(String text) {
        Lease adopted = UserCallbacks.join(backend.adopt(text));
        if (!(LeaseWrapper.innermost(adopted) instanceof BackendLease lease
                && lease.grant().isManual())) {
            AcquiredLeases.add(adopted);
        }
        return adopted;
    }

    @Override
    public CompletableFuture<Lease> adoptAsync(String text) {
        return BackendLock.onExecutor(backend.executor(), backend.adopt(text));
    }

    @Override
    public Set<Capability> capabilities() {
        return backend.capabilities();
    }

    @Override
    public List<Holder> holders(String name) {
        return UserCallbacks.join(backend.holders(checkName(name)));
    }

    @Override
    public CompletableFuture<List<Holder>> holdersAsync(String name) {
        return onExecutor(backend.executor(), backend.holders(checkName(name)));
    }

    /** Returns a copy of a future whose dependent stages run on the executor, so that they may block. */
    static <T> CompletableFuture<T> onExecutor(Executor executor, CompletableFuture<T> source) {
        CompletableFuture<T> copy = new CompletableFuture<>();
        UserCallbacks.whenDone(executor, source, (value, failure) -> {
            if (failure != null) {
                copy.completeExceptionally(UserCallbacks.cause(failure));
            } else {
                copy.complete(value);
            }
        });
        return copy;
    }

    @Override
    public KeyValueStore keyValues() {
        require(Capability.KEY_VALUE);
        return new BackendKeyValueStore(backend);
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public String toString() {
        return "LockClient[" + backend + "]";
    }

    @Override
    public void close() {
        RunningTasks.of(InstrumentedBackend.unwrap(backend)).close(backend, ThreadHolds.leases());
    }

    private record ReadWriteLockPair(String name, DistributedLock readLock, DistributedLock writeLock)
            implements DistributedReadWriteLock {}

    private void require(Capability capability) {
        if (!backend.capabilities().contains(capability)) {
            throw new UnsupportedOperationException(backend.lacks(capability));
        }
    }

    static String checkName(String name) {
        if (name.isEmpty() || !EngineLimits.isWellFormed(name, EngineLimits.MAX_NAME_LENGTH)) {
            throw new IllegalArgumentException("a name has 1 to " + EngineLimits.MAX_NAME_LENGTH
                    + " characters of well-formed Unicode, but this one has " + name.length());
        }
        return name;
    }
}
