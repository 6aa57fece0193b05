package io.claviger.once;

import io.claviger.NotHoldingException;
import io.claviger.RejectedException;
import io.claviger.backend.UserCallbacks;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Keeps the reason of a failure from costing a job its record (SPEC O36). */
final class ReasonFallback {
    private ReasonFallback() {}

    /** Makes a second write if the store refuses one with a reason, for example because it is full. */
    static CompletableFuture<Void> ifRefused(
            CompletableFuture<?> write, boolean hasReason, Supplier<CompletableFuture<?>> withoutReason) {
        return write.thenRun(() -> {}).exceptionallyCompose(failure -> {
            Throwable cause = UserCallbacks.cause(failure);
            boolean isRefusal = cause instanceof RejectedException || cause instanceof IllegalArgumentException;
            return hasReason && isRefusal && !(cause instanceof NotHoldingException)
                    ? withoutReason.get().thenRun(() -> {})
                    : CompletableFuture.failedFuture(cause);
        });
    }
}
