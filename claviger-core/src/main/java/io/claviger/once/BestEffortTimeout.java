package io.claviger.once;

import io.claviger.backend.UserCallbacks;
import io.claviger.spi.LockBackend;
import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Applies a timeout to a read or write of the records beside the runs, so that it cannot keep a job from running
 * (SPEC O12).
 */
final class BestEffortTimeout {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private BestEffortTimeout() {}

    /** Returns the result of a read. The future fails if the read does, or takes too long. */
    static <T> CompletableFuture<T> read(LockBackend backend, Supplier<CompletableFuture<T>> read) {
        AtomicReference<Throwable> failure = new AtomicReference<>();
        AtomicReference<T> value = new AtomicReference<>();
        return apply(backend, () -> read.get().thenAccept(value::set), failure::set)
                .thenCompose(ended -> {
                    T found = value.get();
                    return found != null
                            ? CompletableFuture.completedFuture(found)
                            : CompletableFuture.failedFuture(Objects.requireNonNullElseGet(
                                    failure.get(),
                                    () -> new TimeoutException("no response within " + TIMEOUT.toSeconds() + "s")));
                });
    }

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
