package io.claviger.spring.internal.advice;

import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LossReason;
import io.claviger.backend.LeaseLossCheck;
import io.claviger.backend.UserCallbacks;
import io.claviger.internal.holds.SharedLease;
import io.claviger.spring.internal.method.RunOnceJobCall;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Holds a lock until the future of a method is complete. The caller gets another future, because completing or
 * cancelling a future does not stop its work.
 */
final class LockedFutureWrapper {
    private LockedFutureWrapper() {}

    /**
     * Takes over a share of a lease, and releases it when the work is complete.
     *
     * @param job the attempt that ends with the work
     * @param type the return type of the method
     * @return the future for the caller, which completes after that. It is the work itself if a generic method
     *     returns a future of another class
     */
    static CompletionStage<?> follow(
            CompletionStage<?> work, SharedLease shared, Optional<RunOnceJobCall> job, Class<?> type) {
        CompletableFuture<Object> result = new CompletableFuture<>();
        // The caller of a generic method may rely on the application's own class of futures.
        boolean fits = CompletionStage.class.isAssignableFrom(type)
                || work.getClass().getName().startsWith("java.");
        Lease lease = shared.lease();
        Runnable stopListening = shared.onLost(reason -> {
            LeaseLostException lost = lossOr(lease, null) instanceof LeaseLostException known
                    ? known
                    : new LeaseLostException(lease.name(), reason);
            // The failure signals the work to stop, but hides its end. So it must wait while the lock stays taken.
            boolean staysTaken = reason == LossReason.REVOKED || reason == LossReason.CLIENT_CLOSED;
            if (!lost.isTimeLimit() && (!staysTaken || !fits)) {
                UserCallbacks.runHere(() -> work.toCompletableFuture().completeExceptionally(lost));
            }
            result.completeExceptionally(lost);
        });
        work.whenComplete((value, failure) -> {
            stopListening.run();
            Throwable reported = lossOr(lease, failure);
            // Inside of a stage, so that an exception still releases the lock and reaches the caller.
            CompletableFuture.completedFuture(job)
                    .thenCompose(ended -> ended.map(
                                    attempt -> reported == null ? attempt.succeeded(value) : attempt.failed(reported))
                            .orElseGet(() -> CompletableFuture.completedFuture(null)))
                    .whenComplete((recorded, unrecorded) -> {
                        UserCallbacks.runHere(shared::close);
                        if (reported != null) {
                            result.completeExceptionally(reported);
                        } else if (unrecorded != null) {
                            result.completeExceptionally(UserCallbacks.cause(unrecorded));
                        } else {
                            result.complete(value);
                        }
                    });
        });
        return fits ? result : work;
    }

    private static @Nullable Throwable lossOr(Lease lease, @Nullable Throwable failure) {
        try {
            LeaseLossCheck.throwIfLost(lease);
            return failure;
        } catch (LeaseLostException lost) {
            return lost;
        }
    }
}
