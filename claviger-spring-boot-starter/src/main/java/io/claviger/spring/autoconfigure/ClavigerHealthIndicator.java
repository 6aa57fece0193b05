package io.claviger.spring.autoconfigure;

import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.internal.failure.AccessDenialReason;
import io.claviger.internal.failure.Reasons;
import org.springframework.boot.health.contributor.AbstractHealthIndicator;
import org.springframework.boot.health.contributor.Health;

/** Reports whether the locks can be reached. It queries the holders of an unused lock. */
final class ClavigerHealthIndicator extends AbstractHealthIndicator {
    private static final String PROBE_LOCK_NAME = "health";

    private final LockClient client;

    ClavigerHealthIndicator(LockClient client) {
        super("the locks cannot be reached");
        this.client = client;
    }

    @Override
    protected void doHealthCheck(Health.Builder health) {
        try {
            client.holders(PROBE_LOCK_NAME);
        } catch (RejectedException refused) {
            // A server that names a missing role has been reached.
            if (!Reasons.has(refused, AccessDenialReason.ROLE)) {
                throw refused;
            }
        }
        health.up();
    }
}
