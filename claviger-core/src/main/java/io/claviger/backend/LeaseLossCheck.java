package io.claviger.backend;

import io.claviger.Lease;
import io.claviger.LeaseLostException;

/** Checks whether a lease was lost, as opposed to released. */
public final class LeaseLossCheck {
    private LeaseLossCheck() {}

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
