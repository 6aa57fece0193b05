package io.claviger.backend;

import io.claviger.ClavigerException;
import io.claviger.spi.CallerDriven;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the callbacks of users. An exception from a callback goes to the uncaught exception handler of the thread. It
 * never reaches the code that triggered the callback, such as a release, a close or a delivery.
 */
public final class UserCallbacks {
    /** The number of callbacks that the default executor runs at once; others wait in a queue. Idle threads end. */
    public static final int DEFAULT_THREADS = 64;

    private static final long IDLE_SECONDS = 10;
    private static final Executor DEFAULT = newDefault();

    private UserCallbacks() {}

    /**
     * Returns the default executor of clients, which has daemon threads of its own. The common pool is not suitable: on
     * a small machine it has one thread, and a single sleeping task would block it.
     */
    public static Executor defaultExecutor() {
        return DEFAULT;
    }

    /**
     * Runs a callback on an executor, or on the default executor if the first one rejects it. The callback never runs
     * in the calling thread, unless the executor does that itself. The calling thread may serve the connections of all
     * clients, and a callback may block.
     */
    public static void run(Executor executor, Runnable callback) {
        AtomicBoolean begun = new AtomicBoolean();
        Runnable once = () -> {
            if (begun.compareAndSet(false, true)) {
                runHere(callback);
            }
        };
        try {
            executor.execute(once);
        } catch (RuntimeException | Error refused) {
            // Try the default executor: a holder must learn that its lock is lost, even if it learns it late.
            DEFAULT.execute(once);
        }
    }

    /**
     * Returns a future with the same result whose dependent stages run on an executor, so that they may block. A future
     * that is already complete is returned unchanged, because its stages run in the thread that adds them.
     */
    public static <T> CompletableFuture<T> onExecutor(Executor executor, CompletableFuture<T> source) {
        if (source.isDone()) {
            return source;
        }
        CompletableFuture<T> target = new CompletableFuture<>();
        whenDone(executor, source, (value, failure) -> {
            if (failure == null) {
                target.complete(value);
            } else {
                target.completeExceptionally(cause(failure));
            }
        });
        return target;
    }

    /** Runs a callback on an executor when the future of an asynchronous call is done. */
    public static <T> void whenDone(
            Executor executor, CompletableFuture<T> source, BiConsumer<T, @Nullable Throwable> callback) {
        if (source instanceof CallerDriven driven) {
            driven.noThreadWaits();
        }
        source.whenComplete((value, failure) -> run(executor, () -> callback.accept(value, failure)));
    }

    /** Runs the next step of a call in the thread that completes a future. If the step throws, the call fails. */
    public static <T> void continueCall(
            CompletableFuture<?> call, CompletableFuture<T> source, BiConsumer<T, @Nullable Throwable> step) {
        source.whenComplete((value, failure) -> {
            try {
                step.accept(value, failure);
            } catch (RuntimeException | Error fault) {
                call.completeExceptionally(fault);
            }
        });
    }

    /** Returns the exception that a future failed with. Its dependent stages get it wrapped. */
    public static Throwable cause(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    /**
     * Waits for a result, even if the thread is interrupted. Throws the unchecked exception that the future failed with.
     * A checked one stays wrapped in a {@link CompletionException}.
     */
    public static <T> T join(CompletableFuture<T> future) {
        try {
            return future.join();
        } catch (CompletionException failed) {
            throw thrown(failed);
        } catch (RejectedExecutionException poolIsFull) {
            completion(future).acquireUninterruptibly();
            return join(future);
        }
    }

    /** Waits like {@link CompletableFuture#get()}, even in a {@code ForkJoinPool} that cannot start another thread. */
    public static <T> T get(CompletableFuture<T> future) throws InterruptedException, ExecutionException {
        try {
            return future.get();
        } catch (RejectedExecutionException poolIsFull) {
            completion(future).acquire();
            return future.get();
        }
    }

    /**
     * Returns a semaphore that gets a permit when the future is done. A full {@code ForkJoinPool} forbids its threads to
     * wait for a future, but not for a semaphore. If a caller stopped waiting, its grant would never be released.
     */
    private static Semaphore completion(CompletableFuture<?> future) {
        Semaphore done = new Semaphore(0);
        future.whenComplete((value, failure) -> done.release());
        return done;
    }

    /**
     * Returns the exception to throw in the thread that waited for a future.
     *
     * @param failed the exception of the future, which contains the cause
     */
    public static RuntimeException thrown(Exception failed) {
        if (failed.getCause() instanceof ClavigerException known) {
            // It was created in another thread. Users need the line of their own code.
            known.fillInStackTrace();
            return known;
        }
        return failed.getCause() instanceof RuntimeException other ? other : new CompletionException(failed.getCause());
    }

    /** Runs a callback in this thread, and passes any exception to the uncaught exception handler. */
    public static void runHere(Runnable callback) {
        try {
            callback.run();
        } catch (RuntimeException | Error failed) {
            Thread thread = Thread.currentThread();
            thread.getUncaughtExceptionHandler().uncaughtException(thread, failed);
        }
    }

    private static Executor newDefault() {
        AtomicInteger number = new AtomicInteger();
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                DEFAULT_THREADS, DEFAULT_THREADS, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
                    Thread thread = new Thread(task, "claviger-callback-" + number.incrementAndGet());
                    thread.setDaemon(true);
                    return thread;
                });
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }
}
