package io.claviger.dynamodb.locks;

import io.claviger.dynamodb.items.DynamoLockClaim;
import io.claviger.dynamodb.items.GrantReference;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.ConditionalItemWrite;
import io.claviger.dynamodb.locks.Returned.End;
import java.util.concurrent.CompletableFuture;

/**
 * Parks a grant in the table. It then has no holder, but its permits stay taken until another process adopts it or its
 * minimum time has passed. Used on the client's {@link Loop} only.
 */
final class HandOffWriter {
    private final CompletableFuture<End> done = new CompletableFuture<>();
    private final DynamoGrant lease;
    private final LockQueue queue;
    private final DynamoBackend backend;
    private final GrantReference held;
    private final DynamoLockClaim parked;
    private final long giveUpNanos;
    private int failures;
    private String failure = "";

    /**
     * Creates a parking; {@link #begin} starts it.
     *
     * @param parked the grant after the write
     * @param patienceNanos how long to retry a failed write
     */
    HandOffWriter(DynamoGrant lease, LockQueue queue, DynamoLockClaim parked, long patienceNanos) {
        this.lease = lease;
        this.queue = queue;
        this.backend = queue.backend();
        this.held = lease.holding();
        this.parked = parked;
        this.giveUpNanos = backend.time().nanoTime() + patienceNanos;
    }

    /**
     * Starts the write. The future completes with the end of the holder's lease, when the table has confirmed it or the
     * retries are over.
     */
    CompletableFuture<End> begin() {
        send();
        return done;
    }

    /** Returns why the last write failed; empty = none did. */
    String failure() {
        return failure;
    }

    private void send() {
        ConditionalItemWrite write = backend.layout().park(parked, held);
        backend.write(write, backend.callNanos(lease.leaseNanos()), answer -> {
            if (answer instanceof DynamoOutcome.Success || isMine(answer)) {
                end(End.GONE);
            } else if (answer instanceof DynamoOutcome.ConditionFailed) {
                end(End.WAS_LOST);
            } else {
                failed((DynamoOutcome.Failed) answer);
            }
        });
    }

    private boolean isMine(DynamoOutcome answer) {
        return answer instanceof DynamoOutcome.ConditionFailed refused
                && backend.layout().view(refused.item()).grantOf(parked).isPresent();
    }

    private void failed(DynamoOutcome.Failed why) {
        failure = why.message();
        long pause = PollBudget.pauseNanos(++failures, backend.random());
        boolean inTime = backend.time().nanoTime() + pause - giveUpNanos < 0;
        if (why.effect() != DynamoOutcome.WriteEffect.HOPELESS && inTime) {
            backend.onLoopAfter(this::send, pause);
        } else {
            end(End.UNKNOWN);
        }
    }

    private void end(End how) {
        queue.drop(lease);
        done.complete(how);
    }
}
