package io.claviger.dynamodb.locks;

import io.claviger.ClavigerException;
import io.claviger.backend.UserCallbacks;
import io.claviger.dynamodb.items.ConditionalItemWrite;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.spi.TimeSource;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Runs the tasks of calls that share their state: all calls for one name, or a single query or write of a record. If a
 * task throws, nothing would continue those calls, so they all fail. The exception also reaches the uncaught exception
 * handler, because an automatic renewal has no caller. Thread-safe.
 */
public final class CallScope {
    private final DynamoBackend backend;
    private final Function<String, ClavigerException> failure;
    private final Consumer<ClavigerException> onFault;
    private final Set<CompletableFuture<?>> calls = ConcurrentHashMap.newKeySet();

    /** @param failure creates the exception for the calls, from a reason */
    public CallScope(DynamoBackend backend, Function<String, ClavigerException> failure) {
        this(backend, failure, failed -> {});
    }

    /** @param onFault runs after the calls have failed, in the thread of the task */
    CallScope(DynamoBackend backend, Function<String, ClavigerException> failure, Consumer<ClavigerException> onFault) {
        this.backend = backend;
        this.failure = failure;
        this.onFault = onFault;
    }

    /** Adds a call, which stays in this scope until it is complete. */
    @SuppressWarnings("CollectionUndefinedEquality") // a call is equal only to itself
    public void add(CompletableFuture<?> call) {
        calls.add(call);
        call.whenComplete((result, failed) -> calls.remove(call));
    }

    /** Adds a call, and runs its first task. Called on the loop. */
    void begin(CompletableFuture<?> call, Runnable first) {
        add(call);
        run(first);
    }

    /** Runs a task in this thread, and rethrows its exception. */
    void run(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error fault) {
            ClavigerException failed =
                    failure.apply(DynamoOutcome.Failed.ofFault(fault).message());
            failed.addSuppressed(fault);
            List.copyOf(calls).forEach(call -> call.completeExceptionally(failed));
            onFault.accept(failed);
            throw fault;
        }
    }

    /** Runs a task in the thread that completes a future. A failed future counts as a task that throws. */
    public <T> void whenDone(CompletableFuture<T> future, Consumer<T> then) {
        future.whenComplete((value, failed) -> UserCallbacks.runHere(() -> run(() -> then.accept(future.join()))));
    }

    void onLoop(Runnable task) {
        backend.onLoop(() -> run(task));
    }

    /** Runs a task on the loop after a delay. The SDK may block while it fetches credentials, which the timers' thread must not (S7). */
    public TimeSource.Timer onLoopAfter(Runnable task, long delayNanos) {
        return backend.time().schedule(() -> onLoop(task), delayNanos);
    }

    /** Runs a task on the loop when a future completes there, but after a timeout at the latest. Called on the loop. */
    void after(CompletableFuture<?> event, long timeoutNanos, Runnable task) {
        if (event.isDone()) {
            task.run();
            return;
        }
        CompletableFuture<Boolean> due = new CompletableFuture<>();
        TimeSource.Timer timer = onLoopAfter(() -> due.complete(true), Math.max(0, timeoutNanos));
        event.whenComplete((value, failed) -> due.complete(true));
        whenDone(due, isDue -> {
            timer.cancel();
            task.run();
        });
    }

    /** Sends a write. The response arrives on the loop. */
    void write(ConditionalItemWrite write, long timeoutNanos, Consumer<DynamoOutcome> then) {
        backend.send(table -> table.write(write, timeoutNanos), outcome -> onLoop(() -> then.accept(outcome)));
    }

    /** Reads an item. The response arrives on the loop. */
    void read(String key, long timeoutNanos, Consumer<DynamoOutcome> then) {
        backend.send(table -> table.read(key, timeoutNanos), outcome -> onLoop(() -> then.accept(outcome)));
    }
}
