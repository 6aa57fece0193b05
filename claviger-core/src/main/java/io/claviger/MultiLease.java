package io.claviger;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** Several leases that are held and released together. Thread-safe. */
public final class MultiLease implements AutoCloseable {
    private final List<Lease> leases;

    MultiLease(List<Lease> leases) {
        this.leases = leases;
    }

    /** Returns the leases in the order in which they were acquired. Each has its own name and token. */
    public List<Lease> leases() {
        return leases;
    }

    /** Returns how long all the leases are still valid: the shortest {@link Lease#validity()}. */
    public Duration validity() {
        return leases.stream()
                .map(Lease::validity)
                .min(Comparator.naturalOrder())
                .orElse(Duration.ZERO);
    }

    /** Returns whether all the leases are valid. */
    public boolean isValid() {
        return leases.stream().allMatch(Lease::isValid);
    }

    /**
     * Returns normally only if it is still safe to act.
     *
     * @throws LeaseLostException if one of the leases was lost
     * @throws IllegalStateException if the leases were released
     */
    public void checkpoint() {
        leases.forEach(Lease::checkpoint);
    }

    /** Calls the listener once, at the first loss of a lease, with the reason for that loss. */
    public void onLost(Consumer<LossReason> listener) {
        AtomicBoolean notified = new AtomicBoolean();
        leases.forEach(lease -> lease.onLost(reason -> {
            if (notified.compareAndSet(false, true)) {
                listener.accept(reason);
            }
        }));
    }

    /**
     * Releases all the leases, the last acquired first. It never throws for a lost lease, and a second call has no
     * effect.
     */
    @Override
    public void close() {
        closeAll(leases, Lease::close);
    }

    /** Closes all the leases as {@link Lease#closeUnused()} does. */
    public void closeUnused() {
        closeAll(leases, Lease::closeUnused);
    }

    @Override
    public String toString() {
        return "MultiLease" + leases;
    }

    /** Closes all the leases, even if closing one of them fails. The first exception is thrown at the end. */
    static void closeAll(List<Lease> leases, Consumer<Lease> close) {
        RuntimeException failure = null;
        for (int i = leases.size() - 1; i >= 0; i--) {
            try {
                close.accept(leases.get(i));
            } catch (RuntimeException failed) {
                if (failure == null) {
                    failure = failed;
                } else {
                    failure.addSuppressed(failed);
                }
            }
        }
        if (failure != null) {
            throw failure;
        }
    }
}
