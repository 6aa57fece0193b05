package io.claviger.spring.internal.advice;

import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LossReason;
import io.claviger.backend.LeaseLossCheck;
import io.claviger.backend.UserCallbacks;
import io.claviger.internal.holds.SharedLease;
import io.claviger.spring.internal.method.RunOnceJobCall;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;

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
     * @return the future for the caller, which completes after that. It is the work itself if no other future has
     *     the return type
     */
    static CompletionStage<?> follow(
            CompletionStage<?> work, SharedLease shared, Optional<RunOnceJobCall> job, Class<?> type) {
        CompletableFuture<Object> result = newFuture(work, type);
        boolean fits = type.isInstance(result);
        Lease lease = shared.lease();
        Runnable stopListening = shared.onLost(reason -> {
            LeaseLostException lost = lossOr(lease, null) instanceof LeaseLostException known
                    ? known
                    : new LeaseLostException(lease.name(), reason);
            // The failure signals the work to stop, but hides its end. A revocation and a time limit wait for that end.
            if (!lost.isTimeLimit() && (reason != LossReason.REVOKED || !fits)) {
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

    /** Returns an incomplete future. If the caller may rely on a subclass, it has that class where possible. */
    @SuppressWarnings("unchecked") // The future is new, and gets the value of the work.
    private static CompletableFuture<Object> newFuture(CompletionStage<?> work, Class<?> type) {
        Class<?> actual = work.getClass();
        if (type == CompletableFuture.class
                || type == CompletionStage.class
                || actual.getName().startsWith("java.")
                || !(work instanceof CompletableFuture<?> future)) {
            return new CompletableFuture<>();
        }
        CompletableFuture<Object> stage = future.newIncompleteFuture();
        return actual.isInstance(stage) || !isStateless(actual)
                ? stage
                : (CompletableFuture<Object>) BeanUtils.instantiateClass(actual);
    }

    private static boolean isStateless(Class<?> future) {
        return future.getSuperclass() == CompletableFuture.class
                && Arrays.stream(future.getDeclaredConstructors())
                        .anyMatch(constructor -> constructor.getParameterCount() == 0)
                && Arrays.stream(future.getDeclaredFields()).allMatch(field -> Modifier.isStatic(field.getModifiers()));
    }
}
