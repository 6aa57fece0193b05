package io.claviger.client;

import io.claviger.spi.SendTime;
import org.jspecify.annotations.Nullable;

/**
 * Holds back the renewals of a new connection until the server has reported which grants were lost while there was no
 * connection (S7). Thread-safe.
 */
final class GrantVerificationTracker {
    private int unverified;
    private @Nullable SendTime renewal;

    /** Begins with a connection whose first frame renews the session, and which verifies this many grants. */
    synchronized void begin(SendTime sent, int grants) {
        renewal = sent;
        unverified = grants;
    }

    synchronized void verified(int grants) {
        unverified -= grants;
    }

    synchronized boolean isPending() {
        return unverified > 0;
    }

    /** Records a confirmed heartbeat. */
    synchronized void renewed(SendTime sent) {
        renewal = sent;
    }

    /** Returns the time of the newest renewal, once. Returns null if there is none, or if it does not count yet. */
    synchronized @Nullable SendTime takeRenewal() {
        if (isPending()) {
            return null;
        }
        SendTime sent = renewal;
        renewal = null;
        return sent;
    }

    synchronized void clear() {
        unverified = 0;
        renewal = null;
    }
}
