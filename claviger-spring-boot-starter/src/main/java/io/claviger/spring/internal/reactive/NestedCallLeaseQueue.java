package io.claviger.spring.internal.reactive;

import io.claviger.DistributedLock;
import io.claviger.Lease;
import io.claviger.backend.UserCallbacks;
import io.claviger.internal.holds.LockTarget;
import io.claviger.internal.holds.SharedLease;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Queues inner calls for the leases on one name that a reactive transaction or an enclosing call holds, and that no
 * inner call uses now. A request for such a lease would wait forever. Inner calls can run in parallel, so they use such
 * a lease one at a time. Thread-safe.
 */
public final class NestedCallLeaseQueue {
    private final Queue<SharedLease> idle = new ConcurrentLinkedQueue<>();
    private final Queue<Waiter> waiters = new ConcurrentLinkedQueue<>();

    /**
     * Returns a share of an idle lease or a new grant, whichever comes first. The result is empty if the timeout
     * has passed. Cancelling the future withdraws the request.
     *
     * @param retries tells whether to repeat a request that has failed
     */
    public CompletableFuture<Optional<SharedLease>> take(
            LockTarget target, DistributedLock lock, Optional<Duration> maxWait, Predicate<Throwable> retries) {
        Waiter waiter = new Waiter(target, lock, maxWait, retries);
        waiters.add(waiter);
        waiter.result.whenComplete((shared, failure) -> {
            waiters.remove(waiter);
            waiter.withdraw();
        });
        serve(waiter);
        if (!waiter.result.isDone()) {
            waiter.request();
        }
        return waiter.result;
    }

    /** Offers a lease to the next call, for as long as it has a share. */
    public void offer(SharedLease shared) {
        idle.add(shared);
        if (!waiters.isEmpty()) {
            // In this thread, a long queue of calls would fill the stack.
            UserCallbacks.defaultExecutor().execute(() -> waiters.forEach(this::serve));
        }
    }

    private void serve(Waiter waiter) {
        try {
            reserve(waiter).ifPresent(shared -> {
                // This comes first, so that the request is withdrawn before the call ends.
                waiter.withdraw();
                if (!waiter.result.complete(Optional.of(shared))) {
                    offer(shared);
                    shared.closeAsync();
                }
            });
        } catch (IllegalStateException otherMode) {
            waiter.result.completeExceptionally(otherMode);
        }
    }

    /** Takes a share for a waiter that no other thread has served. A needless share would delay the release. */
    private synchronized Optional<SharedLease> reserve(Waiter waiter) {
        idle.removeIf(shared -> !shared.isShared());
        if (idle.isEmpty() || !waiters.contains(waiter)) {
            return Optional.empty();
        }
        for (SharedLease shared : List.copyOf(idle)) {
            shared.target().checkNested(waiter.target);
            if (shared.target().serves(waiter.target) && shared.share()) {
                idle.remove(shared);
                waiters.remove(waiter);
                return Optional.of(shared);
            }
        }
        return Optional.empty();
    }

    /** An inner call. While it waits for an idle lease, it also asks the backend for a new one. */
    private static final class Waiter {
        final LockTarget target;
        final CompletableFuture<Optional<SharedLease>> result = new CompletableFuture<>();
        private final CompletableFuture<Void> withdrawn = new CompletableFuture<>();
        private final DistributedLock lock;
        private final Optional<Duration> maxWait;
        private final Predicate<Throwable> retries;

        Waiter(LockTarget target, DistributedLock lock, Optional<Duration> maxWait, Predicate<Throwable> retries) {
            this.target = target;
            this.lock = lock;
            this.maxWait = maxWait;
            this.retries = retries;
        }

        void request() {
            try {
                if (maxWait.isPresent()) {
                    follow(lock.acquireAsync(maxWait.get()), lease -> lease);
                } else {
                    follow(lock.acquireAsync(), Optional::of);
                }
            } catch (RuntimeException refused) {
                result.completeExceptionally(refused);
            }
        }

        void withdraw() {
            withdrawn.complete(null);
        }

        private <T> void follow(CompletableFuture<T> request, Function<T, Optional<Lease>> grantOf) {
            UserCallbacks.continueCall(result, request, (value, failure) -> {
                if (failure == null) {
                    accept(grantOf.apply(value));
                } else if (!withdrawn.isDone()) {
                    retryOrFail(failure);
                }
            });
            withdrawn.thenRun(() -> request.cancel(true));
        }

        private void accept(Optional<Lease> granted) {
            if (!result.complete(granted.map(lease -> new SharedLease(lease, target)))) {
                granted.ifPresent(Lease::closeUnused);
            }
        }

        private void retryOrFail(Throwable failure) {
            if (retries.test(failure)) {
                request();
            } else {
                result.completeExceptionally(failure);
            }
        }
    }
}
