package io.claviger.shedlock;

import io.claviger.ClavigerException;
import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LockClient;
import io.claviger.LossReason;
import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Holds a lock in the session of its client, so that its job learns of a loss. A {@link CrashGuard} outlasts that session. */
final class SessionHoldStrategy implements LockHoldStrategy {
    private final LockClient client;
    private final Duration atMost;
    private final LockedJobMonitor job;
    private final CrashGuard guard;

    /** False while some nodes may have only another provider. */
    private final boolean seesAllHolders;

    /** The first lease, or the one with which the job has taken its lock back. */
    private volatile Lease lease;

    /** Guarded by this, like the field below. Null unless the lease was released under a guarded job. */
    private @Nullable SuccessorWatch successors;

    private boolean ended;

    /** Ends a lease that was taken back. */
    private volatile TimeSource.Timer timer = () -> {};

    SessionHoldStrategy(
            LockClient client,
            Lease lease,
            CrashGuard guard,
            Duration atMost,
            LockedJobMonitor job,
            boolean seesAllHolders) {
        this.seesAllHolders = seesAllHolders;
        this.client = client;
        this.lease = lease;
        this.atMost = atMost;
        this.job = job;
        this.guard = guard;
        watch(lease);
    }

    private void watch(Lease held) {
        held.onLost(reason -> {
            job.lost(reason);
            // An administrator who takes the lock away wants the job to be able to run again.
            if (reason == LossReason.REVOKED || reason == LossReason.RELEASED) {
                guard.release();
            }
        });
        job.delayClosing(held);
    }

    @Override
    public boolean extend(Duration longer) {
        try {
            lease.checkpoint();
            guard.renew(longer, job);
            return true;
        } catch (LeaseLostException lost) {
            job.lost(lost.reason());
            return false;
        } catch (IllegalStateException expired) {
            return false;
        }
    }

    @Override
    public synchronized void expire() {
        guard.expire();
        if (seesAllHolders && job.guardsCommits() && !ended && lease.isValid()) {
            successors = SuccessorWatch.release(client, lease);
        } else {
            lease.releaseAsync();
        }
    }

    @Override
    public void beforeCommit() {
        try {
            lease.checkpoint();
        } catch (IllegalStateException released) {
            // The commit needs the lock, or a successor could begin to read before it.
            lease = successors().flatMap(SuccessorWatch::takeBack).orElseThrow(job::expired);
            watch(lease);
            guard.renew(atMost, job);
            timer = client.backend().time().schedule(this::expire, atMost.toNanos());
        }
    }

    private synchronized Optional<SuccessorWatch> successors() {
        return Optional.ofNullable(successors);
    }

    @Override
    public void release(Duration rest) {
        synchronized (this) {
            ended = true;
        }
        timer.cancel();
        successors().ifPresent(SuccessorWatch::close);
        guard.release();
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
