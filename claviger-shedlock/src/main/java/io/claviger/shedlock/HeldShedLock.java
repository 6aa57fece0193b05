package io.claviger.shedlock;

import io.claviger.backend.UserCallbacks;
import io.claviger.spi.LockBackend;
import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.Optional;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;

/**
 * A lock that ShedLock holds. A timer ends it after {@code lockAtMostFor}.
 * The job is not interrupted, as ShedLock's provider tests require.
 *
 * <p>Unlike ShedLock's {@code AbstractSimpleLock}, it can be unlocked after an extension has failed. ShedLock calls
 * {@code unlock} then, and only that call shows that the job has ended.
 */
final class HeldShedLock implements SimpleLock {
    private final LockHoldStrategy hold;
    private final LockedJobMonitor job;
    private final LockBackend backend;
    private final LockConfiguration config;
    private final long startNanos;
    private final Duration minHoldTime;
    private final TimeSource.Timer expiryTimer;
    private volatile boolean usable = true;

    /**
     * Starts the timer.
     *
     * @param minHoldTime how long the lock stays taken from now on, even if it is unlocked earlier. The minimum time of the
     *     first configuration does not count here, because it is part of the grant
     */
    HeldShedLock(
            LockHoldStrategy hold,
            LockedJobMonitor job,
            LockBackend backend,
            LockConfiguration config,
            Duration minHoldTime) {
        this.hold = hold;
        this.job = job;
        this.backend = backend;
        this.config = config;
        this.startNanos = backend.time().nanoTime();
        this.minHoldTime = minHoldTime;
        Duration atMost = config.getLockAtMostFor();
        Runnable expire = () -> {
            hold.expire();
            UserCallbacks.run(backend.executor(), () -> job.overran(atMost));
        };
        this.expiryTimer = backend.time().schedule(expire, atMost.toNanos());
    }

    @Override
    public void unlock() {
        checkUsable();
        usable = false;
        job.end();
        stopTimer();
        hold.release(minHoldTime.minus(elapsed()));
    }

    @Override
    public Optional<SimpleLock> extend(Duration lockAtMostFor, Duration lockAtLeastFor) {
        checkUsable();
        LockConfiguration longer =
                new LockConfiguration(ClockProvider.now(), config.getName(), lockAtMostFor, lockAtLeastFor);
        if (!stopTimer()) {
            hold.release(Duration.ZERO);
            return Optional.empty();
        }
        if (!hold.extend(lockAtMostFor)) {
            return Optional.empty();
        }
        usable = false;
        return Optional.of(new HeldShedLock(hold, job, backend, longer, lockAtLeastFor));
    }

    /** Does the work of a late timer. */
    void releaseIfOverdue() {
        if (usable && isOverdue()) {
            stopTimer();
            hold.release(Duration.ZERO);
        }
    }

    private boolean isOverdue() {
        return elapsed().compareTo(config.getLockAtMostFor()) >= 0;
    }

    /** Returns whether {@code lockAtMostFor} has not passed. The timer may be late, so the clock decides. */
    private boolean stopTimer() {
        expiryTimer.cancel();
        boolean inTime = !isOverdue();
        if (!inTime) {
            job.overran(config.getLockAtMostFor());
        }
        return inTime;
    }

    private void checkUsable() {
        if (!usable) {
            throw new IllegalStateException("the lock '" + config.getName() + "' was already unlocked or extended");
        }
    }

    private Duration elapsed() {
        return Duration.ofNanos(backend.time().nanoTime() - startNanos);
    }

    @Override
    public String toString() {
        return "Lock[" + config.getName() + "]";
    }
}
