package io.claviger.server.http.route;

import io.javalin.http.Context;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * Lets the thread of a request wait a moment for the engine, and write the response itself. An asynchronous response
 * would wake two more threads. Only one thread waits at a time, so a slow disk or a crowd of waiters holds up no other
 * request. Under load, the threads are awake anyway, and waiting would only add switches between them. Thread-safe.
 */
public final class ResponseAwaiter {
    private static final long MAX_WAIT_MILLIS = 5;

    private final Semaphore threads = new Semaphore(1);

    /**
     * Runs a call, and ends the request when its future completes.
     *
     * @param call gets the executor for the step that sets the response. It takes only one task
     */
    public void respond(Context context, Function<Executor, CompletableFuture<?>> call) {
        CompletableFuture<Runnable> lastStep = new CompletableFuture<>();
        CompletableFuture<?> responded = call.apply(lastStep::complete);
        if (responded.isDone() || !(lastStep.isDone() || arrivesSoon(lastStep))) {
            context.future(() -> {
                var unused = lastStep.thenAcceptAsync(Runnable::run, HttpCallContext.threads(context));
                return responded;
            });
            return;
        }
        lastStep.join().run();
        if (!responded.isDone() || responded.isCompletedExceptionally()) {
            context.future(() -> responded);
        }
    }

    private boolean arrivesSoon(CompletableFuture<Runnable> step) {
        if (!threads.tryAcquire()) {
            return false;
        }
        try {
            step.get(MAX_WAIT_MILLIS, TimeUnit.MILLISECONDS);
            return true;
        } catch (TimeoutException | ExecutionException late) {
            return false;
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
            return false;
        } finally {
            threads.release();
        }
    }
}
