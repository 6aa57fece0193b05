package io.claviger.shedlock;

import io.claviger.ClavigerException;
import io.claviger.Lease;
import io.claviger.LeaseLostException;
import java.time.Duration;

/** Holds a lock in the session of its client, so that the lock ends with that session. */
final class SessionHoldStrategy implements LockHoldStrategy {
    private final Lease lease;
    private final LockedJobMonitor job;

    SessionHoldStrategy(Lease lease, LockedJobMonitor job) {
        this.lease = lease;
        this.job = job;
        lease.onLost(job::lost);
    }

    @Override
    public boolean extend(Duration atMost) {
        try {
            lease.checkpoint();
            return true;
        } catch (LeaseLostException lost) {
            job.lost(lost.reason());
            return false;
        } catch (IllegalStateException expired) {
            return false;
        }
    }

    @Override
    public void expire() {
        lease.releaseAsync();
    }

    @Override
    public void release(Duration rest) {
        try {
            LockHoldStrategy.end(lease, rest);
        } catch (LeaseLostException lost) {
            job.lost(lost.reason());
            // A server waits for the release of a revoked lock.
            lease.close();
        } catch (ClavigerException unconfirmed) {
            job.failed("release", unconfirmed);
        } catch (IllegalStateException expired) {
            // The timer of lockAtMostFor has released the lock.
            return;
        }
    }
}
