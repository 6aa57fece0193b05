package io.claviger.engine;

/**
 * A claim with a minimum time. After the grant, its permits stay taken for that time, even if the holder releases them
 * or crashes. It is a separate class, so that ordinary claims need no memory for these fields.
 */
final class MinimumHoldClaim extends Claim {
    final long minimumNanos;

    /** The label of the newest session that held the claim. The session may end while the permits are still taken. */
    final String label;

    /** The engine time at which the minimum time ends; 0 before the grant. */
    long takenUntilNanos;

    MinimumHoldClaim(
            LockState lock,
            SessionState session,
            OwnerKey key,
            int permits,
            long leaseNanos,
            long minimumNanos,
            String label) {
        super(lock, session, key, permits, leaseNanos);
        this.minimumNanos = minimumNanos;
        this.label = label;
    }

    @Override
    long takenUntilNanos() {
        return takenUntilNanos;
    }

    @Override
    String label() {
        return label;
    }
}
