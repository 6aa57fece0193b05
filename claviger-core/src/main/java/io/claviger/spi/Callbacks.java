package io.claviger.spi;

import io.claviger.backend.UserCallbacks;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the callbacks of users.
 *
 * @deprecated {@link BackendLease} runs the listeners of a lease. For other callbacks, use {@link LockBackend#executor}.
 */
@Deprecated(since = "0.3.0")
public final class Callbacks {
    public static final int DEFAULT_THREADS = UserCallbacks.DEFAULT_THREADS;

    private Callbacks() {}

    public static Executor defaultExecutor() {
        return UserCallbacks.defaultExecutor();
    }

    public static void run(Executor executor, Runnable callback) {
        UserCallbacks.run(executor, callback);
    }

    public static <T> CompletableFuture<T> handOver(Executor executor, CompletableFuture<T> source) {
        return UserCallbacks.onExecutor(executor, source);
    }

    public static <T> void whenDone(
            Executor executor, CompletableFuture<T> source, BiConsumer<T, @Nullable Throwable> callback) {
        UserCallbacks.whenDone(executor, source, callback);
    }

    public static Throwable cause(Throwable failure) {
        return UserCallbacks.cause(failure);
    }

    public static <T> T join(CompletableFuture<T> future) {
        return UserCallbacks.join(future);
    }

    public static <T> T get(CompletableFuture<T> future) throws InterruptedException, ExecutionException {
        return UserCallbacks.get(future);
    }

    public static RuntimeException thrown(Exception failed) {
        return UserCallbacks.thrown(failed);
    }

    public static void runHere(Runnable callback) {
        UserCallbacks.runHere(callback);
    }
}
