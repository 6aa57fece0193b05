package io.claviger.dynamodb.locks;

import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.LockItemLayout;
import io.claviger.spi.SendTime;

/**
 * Keeps the table's time to live from deleting the token counter of a held lock. The counter expires {@link LockItemLayout#TOKEN_RETENTION}
 * after the lease that it was written for. When renewals have used up half of that time, one write moves its expiry.
 * Used on the client's {@link BackendEventLoop} only.
 */
final class TokenCounterTtlRefresher {
    private static final long REFRESH_AFTER_NANOS = LockItemLayout.TOKEN_RETENTION.toNanos() / 2;
    private static final long RETRY_NANOS = 60_000_000_000L;

    private final DynamoBackend backend;
    private final DynamoGrant grant;

    /** A time before the last write of the counter, and the lease that it was written for. */
    private SendTime written;

    private long leaseNanos;
    private boolean writing;

    TokenCounterTtlRefresher(DynamoBackend backend, DynamoGrant grant, SendTime granted, long leaseNanos) {
        this.backend = backend;
        this.grant = grant;
        this.written = granted;
        this.leaseNanos = leaseNanos;
    }

    /** Writes the counter if that is due. Called after each renewal. */
    void refreshIfDue() {
        long lease = grant.leaseNanos();
        if (writing
                || written.elapsedNanos(backend.time()) + lease - leaseNanos < REFRESH_AFTER_NANOS
                || !grant.isHeld()) {
            return;
        }
        backend.layout().counterKey(grant.name()).ifPresent(counter -> {
            writing = true;
            SendTime sent = SendTime.now(backend.time());
            grant.scope()
                    .write(
                            backend.layout().refreshCounter(counter, grant.key(), lease),
                            backend.callNanos(lease),
                            outcome -> {
                                if (outcome instanceof DynamoOutcome.Failed) {
                                    grant.scope().onLoopAfter(this::retry, RETRY_NANOS);
                                } else {
                                    // After a refusal, a copy has taken effect, or the counter is not that of this
                                    // grant.
                                    written = sent;
                                    leaseNanos = lease;
                                    retry();
                                }
                            });
        });
    }

    private void retry() {
        writing = false;
        refreshIfDue();
    }
}
