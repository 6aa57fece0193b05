package io.claviger.once;

import io.claviger.backend.UserCallbacks;
import io.claviger.spi.LockBackend;
import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Limits the wait for a read or write that only serves the check, so that it cannot keep a job from running (SPEC O12). */
final class Patience {
    private static final Duration LIMIT = Duration.ofSeconds(10);

    private Patience() {}

    /** Returns a future that completes after the work or the limit, and never fails. */
    static CompletableFuture<Void> with(
            LockBackend backend, Supplier<CompletableFuture<?>> work, Consumer<Throwable> onFailure) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        CompletableFuture.completedFuture(work)
                .thenCompose(started -> {
                    TimeSource.Timer timeout = backend.time()
                            .schedule(
                                    () -> UserCallbacks.run(backend.executor(), () -> done.complete(null)),
                                    LIMIT.toNanos());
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
