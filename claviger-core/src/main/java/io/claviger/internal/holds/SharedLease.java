package io.claviger.internal.holds;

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
public final class SharedLease {
    private final Lease lease;
    private final LockTarget part;
    private final Optional<NestedRenewals> renewals;
    private final AtomicInteger shares = new AtomicInteger(1);
    private final Set<Consumer<LossReason>> listeners = ConcurrentHashMap.newKeySet();
    private final Map<Class<?>, Object> attachments = new ConcurrentHashMap<>();
    private final AtomicBoolean listening = new AtomicBoolean();
    private volatile @Nullable LossReason loss;

    /** Wraps a new grant. The caller has its first share. */
    public SharedLease(Lease lease, LockTarget part) {
        this.lease = lease;
        this.part = part.grantedAs(lease);
        this.renewals = part.expires() ? Optional.of(new NestedRenewals(lease, part, shares::get)) : Optional.empty();
    }

    public Lease lease() {
        return lease;
    }

    public LockTarget part() {
        return part;
    }

    /** Returns the renewals for nested calls; empty unless the lease is manual. */
    public Optional<NestedRenewals> renewals() {
        return renewals;
    }

    /** Returns the state that an adapter keeps with this lease, and creates it at the first call. */
    public <T> T attachment(Class<T> type, Supplier<T> first) {
        return type.cast(attachments.computeIfAbsent(type, absent -> first.get()));
    }

    /**
     * Like {@link Lease#onLost}, but a listener can be removed, because any number of calls can share one lease.
     *
     * @return removes the listener
     */
    public Runnable onLost(Consumer<LossReason> listener) {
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

    public boolean isShared() {
        return shares.get() > 0;
    }

    public boolean isAlone() {
        return shares.get() == 1;
    }

    /** Takes another share. Returns false if the last one has left. */
    public boolean share() {
        return shares.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
    }

    /** Gives up a share. Returns whether it was the last one; the caller must then release the lease. */
    public boolean leave() {
        boolean isLast = shares.decrementAndGet() == 0;
        if (isLast) {
            renewals.ifPresent(NestedRenewals::stop);
        }
        return isLast;
    }

    /** Gives up a share. The last one blocks until the lock is released. */
    public void close() {
        if (leave()) {
            lease.close();
        }
    }

    /** Like {@link #close}, without blocking. The future never fails. */
    public CompletableFuture<Void> closeAsync() {
        return leave() ? lease.releaseAsync().exceptionally(quiet -> null) : CompletableFuture.completedFuture(null);
    }

    /** Like {@link #close}, for a share under which no work was done. */
    public void closeUnused() {
        if (leave()) {
            lease.closeUnused();
        }
    }
}
