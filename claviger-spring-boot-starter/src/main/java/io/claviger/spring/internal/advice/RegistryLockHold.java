package io.claviger.spring.internal.advice;

import io.claviger.LeaseLostException;
import io.claviger.LossReason;
import io.claviger.backend.LeaseLossCheck;
import io.claviger.backend.UserCallbacks;
import io.claviger.internal.holds.LockTarget;
import io.claviger.internal.holds.LockedCode;
import io.claviger.internal.holds.SharedLease;
import io.claviger.internal.holds.ThreadHold;
import io.claviger.spi.LockBackend;
import io.claviger.spi.RunningTasks;
import io.claviger.spi.TimeSource;
import io.claviger.spi.Validity;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** A lock of Spring Integration's registry in one thread, and the number of its calls that have not been unlocked. */
public final class RegistryLockHold extends ThreadHold {
    /** A lock as the callers of a registry name it. The registry only keeps its keys apart from those of others. */
    public record RegistryLockKey(Object registry, String name) {}

    private final RegistryLockKey key;
    private final LockTarget requested;
    private final SharedLease shared;
    private final LockBackend backend;
    private final AtomicBoolean shareReleased = new AtomicBoolean();
    private final LockedCode code;
    private Optional<Duration> timeToLive;
    private boolean isTask;
    private volatile boolean guardsTransactions = true;
    private volatile boolean isNested;
    private int calls = 1;

    /** Ends a hold with a time to live whose lease lasts longer, for an enclosing or a nested call. */
    private TimeSource.@Nullable Timer timer;

    private long timerEndNanos;

    /** Takes over a share of a lease. */
    public RegistryLockHold(
            RegistryLockKey key,
            LockTarget requested,
            SharedLease shared,
            Optional<Duration> timeToLive,
            LockBackend backend) {
        super(shared);
        this.key = key;
        this.requested = requested;
        this.shared = shared;
        this.timeToLive = timeToLive;
        this.backend = backend;
        this.code = LockedCode.begin(shared);
    }

    /**
     * Adds the lock to its thread.
     *
     * @param isNested whether the lease is that of an enclosing call. A new lease is itself the time to live
     */
    public void begin(boolean isNested) {
        this.isNested = isNested;
        add();
        if (timeToLive.isPresent()) {
            OpenTransactionTracker.watch(this);
            if (isNested) {
                startTimer(timeToLive.get());
            }
        }
    }

    @Override
    protected void beforeRenewals() {
        if (timer == null && timeToLive.isPresent()) {
            startTimer(lease().validity()
                    .plusNanos(Validity.marginNanos(timeToLive.get().toNanos())));
        }
    }

    private void startTimer(Duration length) {
        stopTimer();
        long nanos = TimeUnit.NANOSECONDS.convert(length);
        timerEndNanos = backend.time().nanoTime() + nanos;
        timer = backend.time().schedule(() -> UserCallbacks.run(backend.executor(), this::releaseShare), nanos);
    }

    private void stopTimer() {
        if (timer != null) {
            timer.cancel();
        }
    }

    public RegistryLockKey key() {
        return key;
    }

    /** Returns whether this is a hold of a lock. A client may map one key to several locks, such as one per tenant. */
    public boolean isOf(LockTarget lock) {
        return requested.isOfSameLock(lock);
    }

    /** Returns whether this is another hold of the same key and lease that still counts. */
    public boolean encloses(RegistryLockHold newest) {
        return !equals(newest) && key.equals(newest.key) && shared.equals(newest.shared) && !hasExpired();
    }

    /** Returns whether a loss of the lease fails the transactions that have run under this hold. */
    boolean guardsTransactions() {
        return guardsTransactions;
    }

    @Override
    public boolean hasTimeToLive() {
        return timeToLive.isPresent();
    }

    @Override
    public boolean hasExpired() {
        return timeToLive.isPresent() && (shareReleased.get() || !lease().isValid());
    }

    /** Counts a nested call. It can lengthen the time to live, but not shorten it. */
    public void enter(Optional<Duration> requestedTtl) {
        LeaseLossCheck.throwIfLost(lease());
        Duration remaining = timer == null
                ? lease().validity()
                : Duration.ofNanos(timerEndNanos - backend.time().nanoTime());
        if (timeToLive.isPresent()
                && requestedTtl.isPresent()
                && requestedTtl.get().compareTo(remaining) > 0) {
            renew(requestedTtl);
        }
        calls++;
    }

    /** Notes that a task runs under this lock, and no code with an explicit unlock. */
    public void beginTask() {
        isTask = true;
        RunningTasks.add(lease());
    }

    /** Counts an unlock. Returns whether it was the last one. */
    public boolean exit() {
        return --calls == 0;
    }

    public void renew(Optional<Duration> length) {
        throwIfEnded();
        if (timeToLive.isPresent() && length.isPresent() && timer == null) {
            lease().renew(length.get());
            timeToLive = length;
            return;
        }
        lease().renew();
        if (timer != null) {
            timeToLive = length.or(() -> timeToLive);
            timeToLive.ifPresent(this::startTimer);
        }
    }

    /** Releases the share of an expired lock. A second call has no effect. */
    public void releaseShare() {
        if (shareReleased.compareAndSet(false, true)) {
            code.abandon();
            // A lost lease, and the end of an own lease, must still fail the open transactions.
            if (isNested && lease().isValid()) {
                guardsTransactions = false;
            }
            shared.closeAsync();
        }
    }

    public void release() {
        stopTimer();
        remove();
        guardsTransactions = false;
        try {
            code.end(/* isUnlock= */ !isTask);
        } finally {
            releaseOwnShare();
        }
    }

    private void releaseOwnShare() {
        try {
            if (!shareReleased.compareAndSet(false, true)) {
                throwIfEnded();
            } else if (shared.releaseShare()) {
                lease().release();
            } else {
                LeaseLossCheck.throwIfLost(lease());
            }
        } catch (LeaseLostException lost) {
            throw new ConcurrentModificationException(
                    lost.getMessage() + "; another process may have changed the data since", lost);
        }
    }

    void throwIfEnded() {
        try {
            lease().checkpoint();
        } catch (IllegalStateException releasedByTimer) {
            throw new LeaseLostException(lease().name(), LossReason.EXPIRED);
        }
    }
}
