package io.claviger.internal.holds;

import io.claviger.Lease;
import io.claviger.spi.TimeSource;
import java.util.function.IntSupplier;

/**
 * Renews a shared manual lease while a nested call uses it that has not asked for an expiry (SPEC R5). Such a call would
 * not notice the end. Thread-safe.
 */
public final class NestedRenewals {
    private static final int RENEWALS_PER_VALIDITY = 3;
    private static final long SHORTEST_PAUSE_NANOS = 1_000_000;

    private final Lease lease;
    private final LockTarget part;
    private final IntSupplier shares;

    /** Guarded by this, like the field below. */
    private int expiringShares;

    private boolean running;
    private volatile TimeSource.Timer timer = () -> {};

    NestedRenewals(Lease lease, LockTarget part, IntSupplier shares) {
        this.lease = lease;
        this.part = part;
        this.shares = shares;
    }

    /** Changes the number of the shares that rely on the expiry of the lease. It is not renewed for them. */
    public synchronized void countExpiring(int change) {
        expiringShares += change;
    }

    /** Lets the lease last for a share that was just taken. It blocks and fails like {@link Lease#renew()}. */
    void cover(LockTarget wanted, Runnable beforeRenewals) {
        if (wanted.expires()) {
            wanted.options()
                    .lease()
                    .filter(length -> length.compareTo(lease.validity()) > 0)
                    .ifPresent(lease::renew);
        } else if (start()) {
            try {
                beforeRenewals.run();
                // The rest may be too short for a renewal in the background.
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
        long pause = Math.max(SHORTEST_PAUSE_NANOS, lease.validity().toNanos() / RENEWALS_PER_VALIDITY);
        timer = part.namespace().time().schedule(this::renew, pause);
    }

    private void renew() {
        if (continues() && lease.isValid()) {
            // After a failure, the next turn tries again. The lease reports its own loss.
            lease.renewAsync();
            schedule();
        }
    }
}
