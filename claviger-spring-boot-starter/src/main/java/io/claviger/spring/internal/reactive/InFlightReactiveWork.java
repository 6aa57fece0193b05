package io.claviger.spring.internal.reactive;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import reactor.util.context.ContextView;

/**
 * The work of one subscription to a locked method. Thread-safe.
 *
 * <p>A work that completes or fails sends a signal. A cancelled one sends no signal, although its code may still run.
 * So its running parts are counted, and a cancelled work ends when none is left. {@link ReactorTrackingHooks} finds the
 * parts.
 */
public final class InFlightReactiveWork {
    private final CompletableFuture<Void> end = new CompletableFuture<>();

    /** Guarded by this, like the fields below. */
    private int running;

    /** The threads, futures and nested works that run parts, once for each part. */
    private final List<Object> runners = new ArrayList<>();

    private boolean cancelled;
    private boolean ended;

    /** Returns the innermost work to which a subscriber belongs. */
    static Optional<InFlightReactiveWork> of(ContextView context) {
        return context.getOrEmpty(InFlightReactiveWork.class);
    }

    /** Returns a future that completes when the work has ended. */
    CompletableFuture<Void> whenEnded() {
        return end;
    }

    /** Counts a running part until {@link #leave}. Returns false, and counts nothing, if the work has ended. */
    synchronized boolean enter() {
        if (!ended) {
            running++;
        }
        return !ended;
    }

    /** Like {@link #enter}, for a part that a thread or a nested work runs. It ends with {@link #leaveWith}. */
    synchronized boolean enterWith(Object runner) {
        return enter() && runners.add(runner);
    }

    void leaveWith(Object runner) {
        forget(runner);
        leave();
    }

    /** Lets {@link #awaitOtherRunners} wait for a future. A cancellation may reach its operator only after that. */
    void watch(CompletionStage<?> future) {
        synchronized (this) {
            runners.add(future);
        }
        future.whenComplete((value, failure) -> forget(future));
    }

    private synchronized void forget(Object runner) {
        runners.remove(runner);
        notifyAll();
    }

    /** Waits until no other thread and no future runs a part of this work, or of a nested one. */
    void awaitOtherRunners() throws InterruptedException {
        for (Object runner : runners()) {
            if (runner instanceof InFlightReactiveWork nested) {
                nested.awaitOtherRunners();
            }
        }
        Thread self = Thread.currentThread();
        synchronized (this) {
            // A nested work may deliver its signal in this thread, and cannot end before that.
            while (!runners.stream()
                    .allMatch(runner ->
                            runner.equals(self) || runner instanceof InFlightReactiveWork || isDone(runner))) {
                wait();
            }
        }
    }

    /** A complete future may deliver its value before it is forgotten. */
    private static boolean isDone(Object runner) {
        return runner instanceof CompletionStage<?> future
                && future.toCompletableFuture().isDone();
    }

    private synchronized List<Object> runners() {
        return List.copyOf(runners);
    }

    void leave() {
        synchronized (this) {
            running--;
            if (!cancelled || running > 0) {
                return;
            }
            ended = true;
        }
        end.complete(null);
    }

    synchronized boolean isCancelled() {
        return cancelled;
    }

    /** Lets the work end as soon as none of its parts runs. */
    void cancel() {
        synchronized (this) {
            cancelled = true;
            running++;
        }
        leave();
    }

    /** Ends a work that has completed or failed. Returns false if it was cancelled before, and may still run. */
    boolean finish() {
        synchronized (this) {
            if (cancelled) {
                return false;
            }
            ended = true;
        }
        end.complete(null);
        return true;
    }
}
