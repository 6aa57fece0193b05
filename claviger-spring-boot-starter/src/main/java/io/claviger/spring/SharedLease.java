package io.claviger.spring;

import io.claviger.Lease;
import io.claviger.LossReason;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A lease that nested calls, their results and their transactions share. Each has one share, and the last one to leave
 * releases the lock. Thread-safe.
 */
final class SharedLease {
    private final Lease lease;
    private final Locked.Mode mode;
    private final AtomicInteger shares = new AtomicInteger(1);
    private final Set<Consumer<LossReason>> listeners = ConcurrentHashMap.newKeySet();
    private final Map<String, JobCall> jobs = new ConcurrentHashMap<>();
    private final AtomicBoolean listening = new AtomicBoolean();
    private volatile @Nullable LossReason loss;
    private volatile CompletableFuture<Void> transaction = CompletableFuture.completedFuture(null);

    /** Wraps a new grant. The caller has its first share. */
    SharedLease(Lease lease, Locked.Mode mode) {
        this.lease = lease;
        this.mode = mode;
    }

    Lease lease() {
        return lease;
    }

    /** Returns the attempts under this lease whose end is not recorded yet, by their keys. Each adds and removes itself. */
    Map<String, JobCall> jobs() {
        return jobs;
    }

    /**
     * Checks that a nested call can use this lease.
     *
     * @throws IllegalStateException if the call needs another mode
     */
    void checkMode(Locked.Mode wanted) {
        if (mode != wanted && mode != Locked.Mode.WRITE) {
            throw new IllegalStateException("the lock '" + lease.name() + "' is held by this call with mode " + mode
                    + ", so a request with mode " + wanted + " would wait forever");
        }
    }

    /**
     * Like {@link Lease#onLost}, but a listener can be removed, because any number of calls can share one lease.
     *
     * @return removes the listener
     */
    Runnable onLost(Consumer<LossReason> listener) {
        listeners.add(listener);
        if (listening.compareAndSet(false, true)) {
            lease.onLost(this::tell);
        }
        Optional.ofNullable(loss).ifPresent(this::tell);
        return () -> listeners.remove(listener);
    }

    private void tell(LossReason reason) {
        loss = reason;
        for (Consumer<LossReason> listener : Set.copyOf(listeners)) {
            if (listeners.remove(listener)) {
                listener.accept(reason);
            }
        }
    }

    /**
     * Returns when a call in a thread can give up its share: at the end of the thread's transaction, or at once if an
     * earlier call keeps its share until then.
     */
    CompletableFuture<Void> keepFor(Supplier<CompletableFuture<Void>> endOfTransaction) {
        if (!transaction.isDone()) {
            return CompletableFuture.completedFuture(null);
        }
        transaction = endOfTransaction.get();
        return transaction;
    }

    boolean isShared() {
        return shares.get() > 0;
    }

    boolean isAlone() {
        return shares.get() == 1;
    }

    /** Takes another share. Returns false if the last one has left. */
    boolean share() {
        return shares.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
    }

    /** Gives up a share. Returns whether it was the last one; the caller must then release the lease. */
    boolean leave() {
        return shares.decrementAndGet() == 0;
    }

    /** Gives up a share. The last one blocks until the lock is released. */
    void close() {
        if (leave()) {
            lease.close();
        }
    }

    /** Like {@link #close}, without blocking. The future never fails. */
    CompletableFuture<Void> closeAsync() {
        return leave() ? lease.releaseAsync().exceptionally(quiet -> null) : CompletableFuture.completedFuture(null);
    }

    /** Like {@link #close}, for a share under which no work was done. */
    void closeUnused() {
        if (leave()) {
            lease.closeUnused();
        }
    }
}
