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
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Queues inner calls for the leases on one name that a reactive transaction or an enclosing call holds, and that no
 * inner call uses now. A request for such a lease would wait forever. Inner calls can run in parallel, so they use such
 * a lease one at a time. Thread-safe.
 */
public final class NestedCallLeaseQueue {
    private record Waiter(
            LockTarget target, CompletableFuture<Optional<SharedLease>> result, CompletableFuture<Void> withdrawn) {}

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
        CompletableFuture<Optional<SharedLease>> result = new CompletableFuture<>();
        Waiter waiter = new Waiter(target, result, new CompletableFuture<>());
        waiters.add(waiter);
        result.whenComplete((shared, failure) -> {
            waiters.remove(waiter);
            waiter.withdrawn.complete(null);
        });
        serve(waiter);
        if (!result.isDone()) {
            request(waiter, lock, maxWait, retries);
        }
        return result;
    }

    private static void request(
            Waiter waiter, DistributedLock lock, Optional<Duration> maxWait, Predicate<Throwable> retries) {
        Consumer<Throwable> onFailure = failure -> {
            if (retries.test(failure)) {
                request(waiter, lock, maxWait, retries);
            } else {
                waiter.result.completeExceptionally(failure);
            }
        };
        try {
            if (maxWait.isPresent()) {
                follow(waiter, lock.acquireAsync(maxWait.get()), lease -> lease, onFailure);
            } else {
                follow(waiter, lock.acquireAsync(), Optional::of, onFailure);
            }
        } catch (RuntimeException refused) {
            waiter.result.completeExceptionally(refused);
        }
    }

    private static <T> void follow(
            Waiter waiter,
            CompletableFuture<T> request,
            Function<T, Optional<Lease>> grant,
            Consumer<Throwable> onFailure) {
        UserCallbacks.continueCall(waiter.result, request, (value, failure) -> {
            if (failure == null) {
                complete(waiter, grant.apply(value));
            } else if (!waiter.withdrawn.isDone()) {
                onFailure.accept(failure);
            }
        });
        waiter.withdrawn.thenRun(() -> request.cancel(true));
    }

    private static void complete(Waiter waiter, Optional<Lease> granted) {
        if (!waiter.result.complete(granted.map(lease -> new SharedLease(lease, waiter.target)))) {
            granted.ifPresent(Lease::closeUnused);
        }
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
                waiter.withdrawn.complete(null);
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
}
