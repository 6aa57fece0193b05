package io.claviger.ldlm;

import java.time.Duration;

/** A pending renewal. Guarded by its {@link HeldLdlmLock}. */
final class PendingLdlmRenewal {
    /** Whether the timer or the user started the renewal. */
    enum Initiator {
        TIMER,
        USER
    }

    private final Initiator initiator;
    private final Duration lockTimeout;
    private boolean overlaps;

    PendingLdlmRenewal(Initiator initiator, Duration lockTimeout) {
        this.initiator = initiator;
        this.lockTimeout = lockTimeout;
    }

    Initiator initiator() {
        return initiator;
    }

    Duration lockTimeout() {
        return lockTimeout;
    }

    /**
     * Records that another renewal was pending at the same time. The order in which the server applied them is unknown.
     */
    void markOverlapping() {
        overlaps = true;
    }

    boolean overlaps() {
        return overlaps;
    }
}
