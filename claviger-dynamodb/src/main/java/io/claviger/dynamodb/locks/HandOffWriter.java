package io.claviger.dynamodb.locks;

import io.claviger.dynamodb.items.ConditionalItemWrite;
import io.claviger.dynamodb.items.DynamoLockClaim;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.GrantReference;
import io.claviger.dynamodb.items.LockItemView;
import io.claviger.dynamodb.locks.PendingRelease.ReleaseResult;
import java.util.concurrent.CompletableFuture;

/**
 * Parks a grant in the table. It then has no holder, but its permits stay taken until another process adopts it or its
 * minimum hold time has passed. Used on the client's {@link BackendEventLoop} only.
 */
final class HandOffWriter {
    private final CompletableFuture<ReleaseResult> done = new CompletableFuture<>();
    private final DynamoGrant lease;
    private final LockQueue queue;
    private final DynamoBackend backend;
    private final GrantReference held;
    private final DynamoLockClaim parked;
    private final long deadlineNanos;
    private int failures;
    private String failure = "";

    /**
     * Creates the writer; {@link #begin} starts it.
     *
     * @param parked the grant after the write
     * @param retryTimeoutNanos how long to retry a failed write
     */
    HandOffWriter(DynamoGrant lease, LockQueue queue, DynamoLockClaim parked, long retryTimeoutNanos) {
        this.lease = lease;
        this.queue = queue;
        this.backend = queue.backend();
        this.held = lease.reference();
        this.parked = parked;
        this.deadlineNanos = backend.time().nanoTime() + retryTimeoutNanos;
    }

    /**
     * Starts the write. The future completes with the end of the holder's lease, when the table has confirmed it or the
     * retries have timed out.
     */
    CompletableFuture<ReleaseResult> begin() {
        send();
        return done;
    }

    /** Returns why the last write failed; empty = none did. */
    String failure() {
        return failure;
    }

    private void send() {
        ConditionalItemWrite write = backend.layout().park(parked, held);
        queue.scope().write(write, backend.callNanos(lease.leaseNanos()), outcome -> {
            if (outcome instanceof DynamoOutcome.Success || wasAppliedByCopy(outcome)) {
                end(ReleaseResult.REMOVED);
            } else if (outcome instanceof DynamoOutcome.ConditionFailed refused) {
                onRefused(backend.layout().view(refused.item()));
            } else {
                failed((DynamoOutcome.Failed) outcome);
            }
        });
    }

    /** A revoked grant can neither be handed off nor kept. Its holder has stopped, so it is released instead. */
    private void onRefused(LockItemView view) {
        if (view.has(held.revoked())) {
            queue.scope()
                    .whenDone(
                            queue.release(lease, 0).done,
                            released -> end(parked.leaseNanos() == 0 ? released : ReleaseResult.WAS_LOST));
        } else {
            end(ReleaseResult.WAS_LOST);
        }
    }

    private boolean wasAppliedByCopy(DynamoOutcome outcome) {
        return outcome instanceof DynamoOutcome.ConditionFailed refused
                && backend.layout().view(refused.item()).grantOf(parked).isPresent();
    }

    private void failed(DynamoOutcome.Failed why) {
        failure = why.message();
        // A longer backoff does not help against the guarded writes of other holders.
        boolean conflict = why.cause() == DynamoOutcome.FailureCause.CONFLICT
                && !held.slot().isEmpty();
        long backoff = PollRateLimiter.backoffNanos(conflict ? 1 : ++failures, backend.random());
        boolean inTime = backend.time().nanoTime() + backoff - deadlineNanos < 0;
        if (why.effect() != DynamoOutcome.WriteEffect.HOPELESS && inTime) {
            queue.scope().onLoopAfter(this::send, backoff);
        } else {
            end(ReleaseResult.UNKNOWN);
        }
    }

    private void end(ReleaseResult result) {
        queue.drop(lease);
        done.complete(result);
    }
}
