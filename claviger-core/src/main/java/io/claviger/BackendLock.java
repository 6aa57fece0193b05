package io.claviger;

import io.claviger.spi.AcquireRequest;
import io.claviger.spi.Callbacks;
import io.claviger.spi.GrantFuture;
import io.claviger.spi.LockBackend;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.Lock;
import java.util.function.Function;

/** A lock on a number of permits of one name, over any {@link LockBackend}. */
final class BackendLock implements DistributedSemaphore {
    /** Longer timeouts are cut to this length, which fits into a {@code long} of nanoseconds. */
    private static final Duration LONGEST_WAIT = Duration.ofDays(36_500);

    private final LockBackend backend;
    private final String name;
    private final int permits;
    private final int capacity;
    private final LockOptions options;

    BackendLock(LockBackend backend, String name, int permits, int capacity, LockOptions options) {
        this.backend = backend;
        this.name = name;
        this.permits = permits;
        this.capacity = capacity;
        this.options = options;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public int capacity() {
        return capacity;
    }

    @Override
    public String toString() {
        return "Lock[" + name + ", " + permits + " of " + capacity + "]";
    }

    @Override
    public DistributedLock permits(int wanted) {
        if (wanted < 1 || wanted > capacity) {
            throw new IllegalArgumentException(
                    "'" + name + "' has " + capacity + " permits, so " + wanted + " cannot be taken");
        }
        return new BackendLock(backend, name, wanted, capacity, options);
    }

    @Override
    public Lease acquire() throws InterruptedException {
        return await(request(Optional.empty())).orElseThrow(BackendLock::emptyWithoutLimit);
    }

    /** Waits like {@link #acquire()}, and keeps waiting if the thread is interrupted. */
    Lease acquireUninterruptibly() {
        return Callbacks.join(request(Optional.empty())).orElseThrow(BackendLock::emptyWithoutLimit);
    }

    @Override
    public Optional<Lease> acquire(Duration wait) throws InterruptedException {
        return await(request(Optional.of(checked(wait))));
    }

    @Override
    public Optional<Lease> tryAcquire() {
        // The response does not depend on other clients, so an interrupt does not end this call.
        return Callbacks.join(request(Optional.of(Duration.ZERO)));
    }

    @Override
    public CompletableFuture<Lease> acquireAsync() {
        return handedOver(request(Optional.empty()), lease -> lease.orElseThrow(BackendLock::emptyWithoutLimit));
    }

    @Override
    public CompletableFuture<Optional<Lease>> acquireAsync(Duration wait) {
        return handedOver(request(Optional.of(checked(wait))), Function.identity());
    }

    @Override
    public CompletableFuture<Optional<Lease>> tryAcquireAsync() {
        return acquireAsync(Duration.ZERO);
    }

    @Override
    public Lock asJavaLock() {
        return new JavaLockView(this);
    }

    private CompletableFuture<Optional<Lease>> request(Optional<Duration> wait) {
        return backend.acquire(new AcquireRequest(name, permits, capacity, options, wait));
    }

    /**
     * Returns a copy of the future whose dependent stages run on the executor, so that they may block. Cancelling or
     * completing the copy withdraws the request.
     */
    private <T> CompletableFuture<T> handedOver(
            CompletableFuture<Optional<Lease>> source, Function<Optional<Lease>, T> view) {
        GrantFuture<T> target = GrantFuture.withdrawnBy(() -> withdraw(source));
        Callbacks.whenDone(backend.executor(), source, (lease, failure) -> {
            if (failure != null) {
                target.completeExceptionally(failure);
            } else if (!target.deliver(view.apply(lease))) {
                // The caller gave up while the grant was on its way (S9).
                lease.ifPresent(Lease::closeUnused);
            }
        });
        return target;
    }

    private static void withdraw(CompletableFuture<Optional<Lease>> request) {
        if (!request.cancel(true)) {
            // The grant has already arrived. Release it now, without waiting for the executor (S9).
            request.thenAccept(lease -> lease.ifPresent(Lease::closeUnused));
        }
    }

    private static Optional<Lease> await(CompletableFuture<Optional<Lease>> asked) throws InterruptedException {
        try {
            return Callbacks.get(asked);
        } catch (InterruptedException interrupted) {
            withdraw(asked);
            throw interrupted;
        } catch (ExecutionException failed) {
            throw Callbacks.thrown(failed);
        }
    }

    /**
     * Returns a copy of an adoption's future whose dependent stages run on the executor. If the caller has cancelled
     * the copy, the adopted lease is released.
     */
    static CompletableFuture<Lease> onExecutor(Executor executor, CompletableFuture<Lease> source) {
        GrantFuture<Lease> target = GrantFuture.withdrawnBy(() -> {});
        Callbacks.whenDone(executor, source, (lease, failure) -> {
            if (failure != null) {
                target.completeExceptionally(Callbacks.cause(failure));
            } else if (!target.deliver(lease)) {
                lease.close();
            }
        });
        return target;
    }

    private static Duration checked(Duration wait) {
        if (wait.isNegative()) {
            throw new IllegalArgumentException("a timeout is not negative, but this is " + wait);
        }
        return wait.compareTo(LONGEST_WAIT) > 0 ? LONGEST_WAIT : wait;
    }

    private static IllegalStateException emptyWithoutLimit() {
        return new IllegalStateException("the backend gave up waiting although there is no limit");
    }
}
