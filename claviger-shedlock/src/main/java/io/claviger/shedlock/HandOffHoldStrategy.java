package io.claviger.shedlock;

import io.claviger.ClavigerException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.backend.UserCallbacks;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Holds a lock by handing it off while its job runs. The lock belongs to no session, so it ends only after its time.
 * Unlike a minimum time, that time can be extended, or shortened to {@code lockAtLeastFor}.
 */
final class HandOffHoldStrategy implements LockHoldStrategy {
    /** How long a job waits for the timer's release. That needs the client's executor, which the job may occupy. */
    private static final long TIMER_WAIT_SECONDS = 5;

    private final LockClient client;
    private final LockedJobMonitor job;
    private volatile String ticket;

    /** When the lock ends by itself. A paused process may continue after that, before its timer has run. */
    private volatile long endNanos;

    /** Whether the timer or the job has begun to end the lock. Only one of them can adopt it. */
    private final AtomicBoolean ending = new AtomicBoolean();

    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    /**
     * Parks a lease.
     *
     * @throws ClavigerException if that was not confirmed, so that the job must not run
     */
    HandOffHoldStrategy(LockClient client, Lease lease, Duration atMost, LockedJobMonitor job) {
        this.client = client;
        this.job = job;
        this.endNanos = now() + atMost.toNanos();
        try {
            this.ticket = LockHoldStrategy.park(lease, atMost);
        } catch (RuntimeException failed) {
            lease.closeUnused();
            throw failed;
        }
    }

    @Override
    public boolean extend(Duration atMost) {
        try {
            long end = now() + atMost.toNanos();
            ticket = LockHoldStrategy.park(client.adopt(ticket), atMost);
            endNanos = end;
            return true;
        } catch (ClavigerException failed) {
            job.failed("extend", failed);
            return false;
        }
    }

    @Override
    public void expire() {
        if (ending.compareAndSet(false, true)) {
            // A parked lock also ends by itself, but on DynamoDB some seconds later.
            client.adoptAsync(ticket)
                    .thenCompose(Lease::releaseAsync)
                    .whenComplete((released, endsByItself) -> ended.complete(null));
        }
    }

    /** Without a session, the job cannot know what has happened to its lock after that time. */
    @Override
    public void beforeCommit() {
        if (now() - endNanos >= 0) {
            throw job.expired();
        }
    }

    private long now() {
        return client.backend().time().nanoTime();
    }

    @Override
    public void release(Duration rest) {
        if (!ending.compareAndSet(false, true)) {
            UserCallbacks.join(ended.completeOnTimeout(null, TIMER_WAIT_SECONDS, TimeUnit.SECONDS));
            return;
        }
        try {
            LockHoldStrategy.end(client.adopt(ticket), rest);
        } catch (ClavigerException failed) {
            job.failed("release", failed);
        } finally {
            ended.complete(null);
        }
    }
}
