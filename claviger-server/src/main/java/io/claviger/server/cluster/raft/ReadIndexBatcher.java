package io.claviger.server.cluster.raft;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Batches reads, so that they share one check of the leadership (ReadIndex). One check is under way at a time. A read
 * that arrives meanwhile waits for the next one, because it must see the changes that were committed before it arrived.
 * Thread-safe.
 */
final class ReadIndexBatcher {
    private final Supplier<CompletionStage<Void>> check;
    private boolean isChecking;
    private @Nullable CompletableFuture<Void> next;

    /**
     * Creates the batcher.
     *
     * @param check checks with the other nodes whether this one still leads. Must not block
     */
    ReadIndexBatcher(Supplier<CompletionStage<Void>> check) {
        this.check = check;
    }

    /** See {@link ReplicatedLog#readBarrier}. */
    CompletionStage<Void> next() {
        CompletableFuture<Void> barrier;
        synchronized (this) {
            if (next == null) {
                next = new CompletableFuture<>();
            }
            barrier = next;
            if (isChecking) {
                return barrier;
            }
            isChecking = true;
        }
        checkNext();
        return barrier;
    }

    private void checkNext() {
        CompletableFuture<Void> barrier;
        synchronized (this) {
            barrier = next;
            next = null;
            isChecking = barrier != null;
        }
        if (barrier != null) {
            check.get().whenComplete((current, failure) -> {
                if (failure == null) {
                    barrier.complete(null);
                } else {
                    barrier.completeExceptionally(failure);
                }
                checkNext();
            });
        }
    }
}
