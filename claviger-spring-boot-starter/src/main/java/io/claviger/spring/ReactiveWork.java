package io.claviger.spring;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import reactor.util.context.ContextView;

/**
 * The work of one subscription to a locked method. Thread-safe.
 *
 * <p>A work that completes or fails says so. A cancelled one sends no signal, although its code may still run. So its
 * running parts are counted, and a cancelled work ends when none is left. {@link WorkTracking} finds the parts.
 */
final class ReactiveWork {
    private final CompletableFuture<Void> end = new CompletableFuture<>();

    /** Guarded by this, like the fields below. */
    private int running;

    private boolean cancelled;
    private boolean ended;

    /** Returns the innermost work to which a subscriber belongs. */
    static Optional<ReactiveWork> of(ContextView context) {
        return context.getOrEmpty(ReactiveWork.class);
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
