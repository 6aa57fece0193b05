package io.claviger;

import io.claviger.backend.UserCallbacks;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;

/**
 * A lock that several processes share. A lock from {@link LockClient#lock} has one holder at a time. A lock from a
 * semaphore or a reader-writer lock takes a number of permits, and other holders can take the rest.
 *
 * <p>Thread-safe. The object itself holds nothing: keep it, or create a new one for each use. The lock is not
 * reentrant: a holder that acquires it again waits for itself. {@link #asReentrantLock} returns a view that is.
 *
 * <p>The methods with a timeout return an empty {@link Optional} when the limit has passed. The request is then
 * withdrawn, and nothing stays behind (SPEC L5, S9).
 *
 * <p>If the server does not respond, they throw instead, at most a second after the timeout. A call that only tries
 * waits for the connect timeout, plus that second.
 */
public interface DistributedLock {

    /** Returns the name of the lock. */
    String name();

    /**
     * Waits for the lock and returns a lease on it.
     *
     * <p><b>Blocks</b> until the lock is granted. <b>Order.</b> First come, first served, if the backend has
     * {@link Capability#FIFO_QUEUE}. <b>Cancelling.</b> An interrupt withdraws the request. If the lock is granted at
     * the same moment, it is released.
     *
     * @throws InterruptedException if the thread is interrupted; nothing is held
     * @throws RejectedException if the request can never be granted, for example because the name is in use with
     *     another capacity; nothing is held
     * @throws UnavailableException if no server could be reached; nothing is held
     * @throws IndeterminateException if no response came. If the lock was granted, that grant ends by itself
     * @throws IllegalStateException if the call would wait forever for permits that this thread holds through a
     *     reentrant form, {@code runLocked} or a run-once job (SPEC R4); nothing was requested
     */
    Lease acquire() throws InterruptedException;

    /**
     * Waits for the lock, but not longer than a timeout.
     *
     * <p><b>Blocks</b> until the lock is granted or the limit has passed. With a limit of zero, it tries once and does
     * not wait in the queue.
     *
     * @param wait the limit, not negative
     * @return the lease; empty if the limit passed first
     * @throws InterruptedException if the thread is interrupted; nothing is held
     * @throws RejectedException as {@link #acquire()}
     * @throws UnavailableException as {@link #acquire()}
     * @throws IndeterminateException as {@link #acquire()}
     */
    Optional<Lease> acquire(Duration wait) throws InterruptedException;

    /**
     * Takes the lock if it is free now. It does not wait in the queue, and it fails if other requests wait there, even
     * if permits are free.
     *
     * @return the lease; empty if the lock was not granted
     * @throws RejectedException as {@link #acquire()}
     * @throws UnavailableException as {@link #acquire()}
     * @throws IndeterminateException as {@link #acquire()}
     */
    Optional<Lease> tryAcquire();

    /**
     * Waits for the lock without blocking the thread.
     *
     * <p><b>Cancelling</b> or completing the future withdraws the request. If the lock is granted at the same moment,
     * it is released. It is also released, and the future is cancelled, if all dependent stages have been cancelled or
     * completed before the grant, unless the future has been waited for or copied.
     *
     * <p>The future fails with the exceptions of {@link #acquire()}. Dependent stages run on the client's executor.
     */
    CompletableFuture<Lease> acquireAsync();

    /** Like {@link #acquire(Duration)}, without blocking. Cancelling works as in {@link #acquireAsync()}. */
    CompletableFuture<Optional<Lease>> acquireAsync(Duration wait);

    /** Like {@link #tryAcquire()}, without blocking. */
    CompletableFuture<Optional<Lease>> tryAcquireAsync();

    /**
     * Returns a view of this lock as a {@link Lock}. Each {@code lock()} acquires a lease, and each {@code unlock()}
     * releases one: the newest lease of the calling thread or, if that thread has none, the newest lease of all. Any
     * thread may therefore unlock. The view is not reentrant and has no conditions. An {@code unlock()} of a lost lease
     * throws {@link LeaseLostException}.
     */
    Lock asJavaLock();

    /**
     * Returns a view of this lock as a {@link Lock} that belongs to a thread, and that this thread can lock again.
     *
     * <p>With the default implementation, only the views of this object share their counts. A wrapper should
     * return the view of the lock behind it: it then counts as that lock for all nested calls.
     */
    default ReentrantDistributedLock asReentrantLock() {
        return new ReentrantDistributedLock(this, () -> UserCallbacks.join(acquireAsync()));
    }
}
