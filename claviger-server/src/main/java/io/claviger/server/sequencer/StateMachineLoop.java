package io.claviger.server.sequencer;

import io.netty.util.concurrent.EventExecutor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Runs tasks on the engine's thread. Tasks from other threads are queued; tasks from this thread run at once. */
public record StateMachineLoop(EventExecutor executor) {
    /** How long the engine may take to reply. After that, the outcome of a command counts as unknown. */
    private static final long REPLY_TIMEOUT_MILLIS = 3_000;

    /** Returns whether the caller runs on the engine's thread. */
    public boolean inEventLoop() {
        return executor.inEventLoop();
    }

    /**
     * Delivers the result of a stage on the engine's thread. If the stage is already complete, this happens within the
     * call.
     *
     * @param unknown runs instead if the stage fails or does not complete within 3 s; the command was perhaps applied
     */
    public <T> void await(CompletionStage<T> stage, Consumer<T> then, Consumer<Throwable> unknown) {
        CompletableFuture<T> future = stage.toCompletableFuture();
        if (future.isDone() && !future.isCompletedExceptionally()) {
            then.accept(future.join());
            return;
        }
        future.copy()
                .orTimeout(REPLY_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .whenComplete((value, failure) -> run(() -> {
                    if (failure == null) {
                        then.accept(value);
                    } else {
                        unknown.accept(failure);
                    }
                }));
    }

    /** Runs a task on the engine's thread, which reads its sockets first. It would not do so before a queued task. */
    public void runAfterIo(Runnable task) {
        var unused = executor.schedule(task, 0, TimeUnit.NANOSECONDS);
    }

    /**
     * Runs an action on the engine's thread: within this call if the caller is on that thread, otherwise as a queued
     * task. If the server is closing, the action does not run.
     */
    public void run(Runnable action) {
        if (executor.inEventLoop()) {
            action.run();
            return;
        }
        try {
            executor.execute(action);
        } catch (RejectedExecutionException stopped) {
            // The server is closing. All calls end with it, so no result is expected.
            return;
        }
    }
}
