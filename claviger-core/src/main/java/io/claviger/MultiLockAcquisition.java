package io.claviger;

import io.claviger.backend.GrantFuture;
import io.claviger.backend.UserCallbacks;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Acquires the locks of a {@link MultiLock} asynchronously. Each lock is requested when the previous one is held. */
final class MultiLockAcquisition {
    private final List<DistributedLock> locks;
    private final GrantFuture<MultiLease> result = GrantFuture.withdrawnBy(this::abort);

    /** Guarded by this, like {@code waiting}. */
    private final List<Lease> held = new ArrayList<>();

    private @Nullable CompletableFuture<Lease> waiting;

    MultiLockAcquisition(List<DistributedLock> locks) {
        this.locks = locks;
    }

    CompletableFuture<MultiLease> result() {
        return result;
    }

    /**
     * Requests the locks in order. It uses a loop instead of recursion, so locks that are granted at once do not fill
     * the stack.
     */
    void acquireAll() {
        while (true) {
            CompletableFuture<Lease> next;
            try {
                next = locks.get(heldCount()).acquireAsync();
            } catch (RuntimeException refused) {
                fail(refused);
                return;
            }
            synchronized (this) {
                waiting = next;
            }
            if (result.isDone()) {
                abort();
            }
            if (!next.isDone()) {
                UserCallbacks.continueCall(result, next, (lease, failure) -> {
                    if (onResult(lease, failure)) {
                        acquireAll();
                    }
                });
                return;
            }
            if (!next.handle(this::onResult).join()) {
                return;
            }
        }
    }

    /** Returns whether there is another lock to acquire. */
    private boolean onResult(@Nullable Lease lease, @Nullable Throwable failure) {
        if (lease == null) {
            fail(cause(failure));
            return false;
        }
        synchronized (this) {
            held.add(lease);
        }
        if (result.isDone()) {
            abort();
            return false;
        }
        if (heldCount() == locks.size()) {
            finish();
            return false;
        }
        return true;
    }

    private synchronized int heldCount() {
        return held.size();
    }

    private void finish() {
        try {
            if (!result.deliver(MultiLock.complete(held))) {
                abort();
            }
        } catch (LeaseLostException lost) {
            fail(lost);
        }
    }

    /** Releases the locks first, so that the stages of the caller find them free. */
    private void fail(Throwable failure) {
        try {
            abort();
        } finally {
            result.completeExceptionally(failure);
        }
    }

    /** Withdraws the pending request and releases the locks that are held. Calling it again does no harm. */
    private void abort() {
        CompletableFuture<Lease> pending;
        List<Lease> leases;
        synchronized (this) {
            pending = waiting;
            leases = List.copyOf(held);
        }
        if (pending != null) {
            pending.cancel(true);
        }
        MultiLease.closeAll(leases, Lease::closeUnused);
    }

    private static Throwable cause(@Nullable Throwable failure) {
        Throwable known = failure == null ? null : UserCallbacks.cause(failure);
        return known == null ? new IllegalStateException("neither a lease nor a failure") : known;
    }
}
