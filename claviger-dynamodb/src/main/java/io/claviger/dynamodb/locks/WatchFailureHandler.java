package io.claviger.dynamodb.locks;

import io.claviger.dynamodb.items.DynamoOutcome.FailureCause;
import io.claviger.internal.failure.AccessDenialReason;
import io.claviger.internal.failure.Reasons;
import io.claviger.watch.PollingChangeFeed;

/**
 * Reports the failed polls of one watch. A watch that has begun treats a refusal as a holder does: it warns at once, and
 * retries for the length of a lease, since credentials or permissions may return.
 */
final class WatchFailureHandler implements PollingChangeFeed.PollFailureHandler {
    private final DynamoBackend backend;

    /** All fields are guarded by this. */
    private boolean begun;

    private boolean failing;
    private boolean refused;
    private long refusedSinceNanos;

    WatchFailureHandler(DynamoBackend backend) {
        this.backend = backend;
    }

    @Override
    public synchronized void succeeded() {
        begun = true;
        failing = false;
        refused = false;
    }

    @Override
    public synchronized boolean endsWatch(Throwable failure) {
        if (!Reasons.has(failure, FailureCause.PERMANENT)) {
            boolean ends = PollingChangeFeed.isPermanent(failure);
            if (!ends && !failing && !backend.isClosed()) {
                failing = true;
                warn("a watch shows no changes until the table can be read: " + failure.getMessage());
            }
            return ends;
        }
        if (backend.isClosed()) {
            return true;
        }
        long now = backend.time().nanoTime();
        if (begun && !refused) {
            refused = true;
            refusedSinceNanos = now;
            warn("a watch is refused, and ends unless access is restored soon: " + failure.getMessage());
        }
        if (begun && now - refusedSinceNanos < backend.settings().leaseNanos()) {
            return false;
        }
        Reasons.attach(failure, AccessDenialReason.TABLE);
        return true;
    }

    private void warn(String text) {
        backend.warnings().warn(text, text);
    }
}
