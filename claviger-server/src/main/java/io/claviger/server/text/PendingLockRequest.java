package io.claviger.server.text;

import io.claviger.engine.Event;
import io.claviger.engine.OwnerKey;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A lock request in session mode that has no response yet. It is withdrawn when its wait time passes or the client
 * cancels it. A grant may cross the withdrawal. After a timeout, the client still gets such a grant; after a cancel,
 * the grant is released (S9).
 */
final class PendingLockRequest {
    private final SessionModeHandler handler;
    private final byte[] id;
    private final OwnerKey key;
    private final long waitNanos;
    private @Nullable Future<?> timer;
    private boolean completed;
    private boolean cancelled;

    PendingLockRequest(SessionModeHandler handler, byte[] id, OwnerKey key, long waitNanos) {
        this.handler = handler;
        this.id = id;
        this.key = key;
        this.waitNanos = waitNanos;
    }

    byte[] id() {
        return id;
    }

    OwnerKey key() {
        return key;
    }

    boolean isCompleted() {
        return completed;
    }

    /** Handles the engine's reply to the lock request. */
    void onAcquireReply(Event.Reply reply) {
        if (completed || cancelled) {
            return;
        }
        if (reply instanceof Event.Granted granted) {
            complete();
            handler.granted(granted, id);
        } else if (reply instanceof Event.Queued) {
            timer = handler.connection().schedule(waitNanos, TimeUnit.NANOSECONDS, this::onWaitTimeout);
        } else if (reply instanceof Event.NotGranted) {
            complete();
            handler.notGranted(id);
        } else {
            complete();
            handler.refuse(TextRejectionFormatter.of(reply), id);
        }
    }

    /**
     * Handles the grant of a request that waited. For a cancelled request, the reply to the withdrawal reports the
     * grant.
     */
    void onQueuedGrant(Event.Granted granted) {
        if (!completed && !cancelled) {
            complete();
            handler.granted(granted, id);
        }
    }

    void cancel() {
        if (cancelled) {
            // The client has already cancelled this request, which gets only one response.
            return;
        }
        cancelled = true;
        stopTimer();
        handler.withdraw(key, reply -> {
            if (reply instanceof Event.Granted) {
                handler.releaseUnwanted(key, this::cancelApplied);
            } else {
                cancelApplied();
            }
        });
    }

    void abandon() {
        completed = true;
        stopTimer();
    }

    private void onWaitTimeout() {
        if (completed || cancelled) {
            return;
        }
        handler.withdraw(key, this::onTimeoutWithdrawn);
    }

    private void onTimeoutWithdrawn(Event.Reply reply) {
        if (completed || cancelled) {
            return;
        }
        complete();
        if (reply instanceof Event.Granted granted) {
            handler.granted(granted, id);
        } else {
            handler.notGranted(id);
        }
    }

    private void cancelApplied() {
        if (!completed) {
            complete();
            handler.cancelled(id);
        }
    }

    private void complete() {
        completed = true;
        stopTimer();
        handler.forget(this);
    }

    private void stopTimer() {
        if (timer != null) {
            timer.cancel(false);
            timer = null;
        }
    }
}
