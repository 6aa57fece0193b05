package io.claviger.backend;

import io.claviger.Lease;
import io.claviger.LeaseLostException;

/** Distinguishes the loss of a lease from its release. */
public final class LeaseLoss {
    private LeaseLoss() {}

    /**
     * Returns normally unless a lease was lost. A lease that its holder released or handed off is not lost.
     *
     * @throws LeaseLostException if the lease was lost
     */
    public static void throwIfLost(Lease lease) {
        try {
            lease.checkpoint();
        } catch (IllegalStateException endedByTask) {
            return;
        }
    }
}
