package io.claviger.once;

import io.claviger.backend.UserCallbacks;
import io.claviger.spi.LockBackend;
import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Applies a timeout to a read or write that only the check of jobs needs, so that it cannot keep a job from running
 * (SPEC O12).
 */
final class BestEffortTimeout {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private BestEffortTimeout() {}

    /** Returns a future that completes after the work or the timeout, and never fails. */
    static CompletableFuture<Void> apply(
            LockBackend backend, Supplier<CompletableFuture<?>> work, Consumer<Throwable> onFailure) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        CompletableFuture.completedFuture(work)
                .thenCompose(started -> {
                    TimeSource.Timer timeout = backend.time()
                            .schedule(
                                    () -> UserCallbacks.run(backend.executor(), () -> done.complete(null)),
                                    TIMEOUT.toNanos());
                    done.thenRun(timeout::cancel);
                    return work.get().thenRun(() -> {});
                })
                .whenComplete((written, failure) -> {
                    if (failure != null && !done.isDone()) {
                        UserCallbacks.runHere(() -> onFailure.accept(UserCallbacks.cause(failure)));
                    }
                    done.complete(null);
                });
        return done;
    }
}
