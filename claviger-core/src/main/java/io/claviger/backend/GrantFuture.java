package io.claviger.backend;

import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The future that a user gets for a lock request. It notices when the user has given up, so that no grant is left
 * without an owner (S9). Thread-safe.
 *
 * <p>A user gives up by cancelling or completing this future, or by doing so to all its dependent stages. The JDK never
 * runs the function of a stage that is already complete, so that function could not release the lock.
 */
public final class GrantFuture<T> extends CompletableFuture<T> {
    private final Queue<CompletableFuture<?>> stages = new ConcurrentLinkedQueue<>();
    private volatile @Nullable T delivered;

    /** Whether the user has waited for this future or copied it, and so can get the grant without a stage. */
    private volatile boolean kept;

    private GrantFuture() {}

    /**
     * Returns an incomplete future.
     *
     * @param withdraw runs if the future ends in any other way than by {@link #deliver}
     */
    public static <T> GrantFuture<T> withdrawnBy(Runnable withdraw) {
        GrantFuture<T> future = new GrantFuture<>();
        future.whenComplete((value, failure) -> {
            if (value == null || value != future.delivered) {
                withdraw.run();
            }
        });
        future.stages.clear();
        return future;
    }

    /**
     * Completes this future with the response to the request.
     *
     * @return false if the user has given up; the grant must then be released
     */
    public boolean deliver(T result) {
        if (isAbandoned()) {
            cancel(false);
            return false;
        }
        delivered = result;
        return complete(result);
    }

    private boolean isAbandoned() {
        // One dependent is the withdrawal. Further ones come from allOf or anyOf.
        return !kept
                && !stages.isEmpty()
                && stages.stream().allMatch(CompletableFuture::isDone)
                && getNumberOfDependents() <= stages.size() + 1;
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        CompletableFuture<U> stage = new CompletableFuture<>();
        if (!isDone()) {
            stages.add(stage);
        }
        return stage;
    }

    @Override
    public CompletableFuture<T> copy() {
        kept = true;
        return super.copy();
    }

    @Override
    public T join() {
        kept = true;
        return super.join();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        kept = true;
        return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        kept = true;
        return super.get(timeout, unit);
    }
}
