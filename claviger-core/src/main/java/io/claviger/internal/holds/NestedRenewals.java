package io.claviger.internal.holds;

import io.claviger.Lease;
import io.claviger.spi.TimeSource;
import java.util.function.IntSupplier;

/**
 * Renews a shared manual lease while it is used by a nested call that has not requested an expiry (SPEC R5). Such a
 * call would not notice that the lease has expired. Thread-safe.
 */
public final class NestedRenewals {
    private static final int RENEWALS_PER_VALIDITY = 3;
    private static final long MIN_INTERVAL_NANOS = 1_000_000;

    private final Lease lease;
    private final LockTarget target;
    private final IntSupplier shares;

    /** Guarded by this, like the field below. */
    private int expiringShares;

    private boolean running;
    private volatile TimeSource.Timer timer = () -> {};

    NestedRenewals(Lease lease, LockTarget target, IntSupplier shares) {
        this.lease = lease;
        this.target = target;
        this.shares = shares;
    }

    /** Changes the number of the shares that rely on the expiry of the lease. It is not renewed for them. */
    public synchronized void countExpiring(int change) {
        expiringShares += change;
    }

    /** Extends the lease to cover a share that was just taken. It blocks and fails like {@link Lease#renew()}. */
    void cover(LockTarget requested, Runnable beforeRenewals) {
        if (requested.expires()) {
            requested
                    .options()
                    .lease()
                    .filter(length -> length.compareTo(lease.validity()) > 0)
                    .ifPresent(lease::renew);
        } else {
            coverUntilReleased(beforeRenewals);
        }
    }

    /** Like {@link #cover}, for a share that does not expire. */
    void coverUntilReleased(Runnable beforeRenewals) {
        if (start()) {
            try {
                beforeRenewals.run();
                // The remaining validity may be too short for a renewal in the background.
                lease.renew();
            } finally {
                schedule();
            }
        }
    }

    void stop() {
        timer.cancel();
    }

    private synchronized boolean start() {
        boolean wasRunning = running;
        running = true;
        return !wasRunning;
    }

    private synchronized boolean continues() {
        running = shares.getAsInt() > expiringShares;
        return running;
    }

    private void schedule() {
        long interval = Math.max(MIN_INTERVAL_NANOS, lease.validity().toNanos() / RENEWALS_PER_VALIDITY);
        timer = target.namespace().time().schedule(this::renew, interval);
    }

    private void renew() {
        if (continues() && lease.isValid()) {
            // After a failure, the next scheduled renewal is the retry. The lease reports its own loss.
            lease.renewAsync();
            schedule();
        }
    }
}
