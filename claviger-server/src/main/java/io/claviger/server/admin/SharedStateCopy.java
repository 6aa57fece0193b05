package io.claviger.server.admin;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Lets many searches share one copy of the engine's state, so that their memory does not grow with their number. Searches
 * that arrive while a copy is in use wait, and share the next one. So each search sees a copy that was made after its
 * arrival. Thread-safe; never blocks.
 */
final class SharedStateCopy<T> {
    /** How many searches may wait for the next copy. */
    static final int MAX_WAITING = 256;

    private final Supplier<CompletionStage<T>> copier;
    private List<PendingSearch<T, ?>> waiting = new ArrayList<>();
    private boolean inUse;

    private record PendingSearch<T, R>(Function<T, R> function, Executor executor, CompletableFuture<R> result) {
        void run(T copy) {
            try {
                result.complete(function.apply(copy));
            } catch (RuntimeException broken) {
                result.completeExceptionally(broken);
            }
        }
    }

    SharedStateCopy(Supplier<CompletionStage<T>> copier) {
        this.copier = copier;
    }

    /**
     * Searches the next copy.
     *
     * @param function its result must not refer to the whole copy
     * @param executor may run this and other searches
     * @return fails with a {@link RejectedExecutionException} if too many searches are waiting
     */
    <R> CompletionStage<R> search(Function<T, R> function, Executor executor) {
        PendingSearch<T, R> search = new PendingSearch<>(function, executor, new CompletableFuture<>());
        synchronized (this) {
            if (waiting.size() >= MAX_WAITING) {
                return CompletableFuture.failedFuture(new RejectedExecutionException("too many searches are waiting"));
            }
            waiting.add(search);
            if (inUse) {
                return search.result();
            }
            inUse = true;
        }
        copyForWaiting();
        return search.result();
    }

    private void copyForWaiting() {
        List<PendingSearch<T, ?>> searches;
        synchronized (this) {
            searches = waiting;
            inUse = !searches.isEmpty();
            if (!inUse) {
                return;
            }
            waiting = new ArrayList<>();
        }
        copier.get()
                .thenAcceptAsync(
                        copy -> searches.forEach(search -> search.run(copy)),
                        searches.get(0).executor())
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        searches.forEach(search -> search.result().completeExceptionally(failure));
                    }
                    copyForWaiting();
                });
    }
}
