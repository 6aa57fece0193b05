package io.claviger;

import io.claviger.backend.UserCallbacks;
import io.claviger.kv.RecordChange;
import io.claviger.spi.AcquireRequest;
import io.claviger.spi.ChangeFeed;
import io.claviger.spi.KeyValueBackend;
import io.claviger.spi.LockBackend;
import io.claviger.spi.TimeSource;
import io.claviger.spi.WatchRequest;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * A backend that reports its requests and leases to a {@link LockListener}, and delegates everything else to another
 * backend.
 */
final class InstrumentedBackend implements LockBackend {
    private final LockBackend backend;
    private final LockListener listener;

    InstrumentedBackend(LockBackend backend, LockListener listener) {
        this.backend = backend;
        this.listener = listener;
    }

    /** Returns the backend behind all listeners. */
    static LockBackend unwrap(LockBackend backend) {
        return backend instanceof InstrumentedBackend instrumented ? unwrap(instrumented.backend) : backend;
    }

    @Override
    public CompletableFuture<Optional<Lease>> acquire(AcquireRequest request) {
        LockListener.Use use = listener.requested(request);
        CompletableFuture<Optional<Lease>> pending;
        try {
            pending = backend.acquire(request);
        } catch (RuntimeException refused) {
            UserCallbacks.runHere(() -> use.failed(refused));
            throw refused;
        }
        // A future of the same class: a thread that waits for a response of a server also reads it.
        CompletableFuture<Optional<Lease>> outcome = pending.newIncompleteFuture();
        pending.whenComplete((lease, failure) -> {
            if (failure != null) {
                UserCallbacks.runHere(() -> use.failed(UserCallbacks.cause(failure)));
                outcome.completeExceptionally(failure);
            } else {
                Optional<Lease> instrumented = lease.map(granted -> InstrumentedLease.of(granted, use));
                if (lease.isEmpty()) {
                    UserCallbacks.runHere(use::notGranted);
                }
                if (!outcome.complete(instrumented)) {
                    // The caller cancelled the request while the grant was on its way (S9).
                    instrumented.ifPresent(Lease::closeUnused);
                }
            }
        });
        outcome.whenComplete((lease, failure) -> {
            if (outcome.isCancelled()) {
                pending.cancel(true);
            }
        });
        return outcome;
    }

    @Override
    public Optional<String> limitError(AcquireRequest request) {
        return backend.limitError(request);
    }

    @Override
    public CompletableFuture<Lease> adopt(String text) {
        return backend.adopt(text);
    }

    @Override
    public CompletableFuture<List<Holder>> holders(String name) {
        return backend.holders(name);
    }

    @Override
    public CompletableFuture<Map<String, List<Holder>>> holdersByPrefix(String prefix, int enough) {
        return backend.holdersByPrefix(prefix, enough);
    }

    @Override
    public boolean isClientClosed() {
        return backend.isClientClosed();
    }

    @Override
    public ChangeFeed<LockChange> watchLocks(WatchRequest request) {
        return backend.watchLocks(request);
    }

    @Override
    public ChangeFeed<RecordChange> watchRecords(WatchRequest request) {
        return backend.watchRecords(request);
    }

    @Override
    public KeyValueBackend keyValues() {
        return backend.keyValues();
    }

    @Override
    public boolean hasPools() {
        return backend.hasPools();
    }

    @Override
    public Set<Capability> capabilities() {
        return backend.capabilities();
    }

    @Override
    public String lacks(Capability capability) {
        return backend.lacks(capability);
    }

    @Override
    public Executor executor() {
        return backend.executor();
    }

    @Override
    public TimeSource time() {
        return backend.time();
    }

    @Override
    public String toString() {
        return backend.toString();
    }

    @Override
    public void close() {
        backend.close();
    }
}
