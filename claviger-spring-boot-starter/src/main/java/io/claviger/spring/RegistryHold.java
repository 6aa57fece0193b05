package io.claviger.spring;

import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LossReason;
import io.claviger.spi.Callbacks;
import io.claviger.spi.LockBackend;
import io.claviger.spi.LockedRun;
import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** A lock of the {@link ClavigerLockRegistry} in one thread, and the number of its calls that have not been unlocked. */
final class RegistryHold {
    private final SharedLease shared;
    private final Lease lease;
    private final LockBackend backend;
    private final Runnable forget;
    private final AtomicBoolean left = new AtomicBoolean();
    private Optional<Duration> timeToLive;
    private int calls = 1;

    /** Ends a hold with a time to live whose lease belongs to an enclosing call, and so has another length. */
    private TimeSource.@Nullable Timer timer;

    private long timerEndNanos;

    private RegistryHold(SharedLease shared, Optional<Duration> timeToLive, LockBackend backend) {
        this.shared = shared;
        this.lease = shared.lease();
        this.timeToLive = timeToLive;
        this.backend = backend;
        this.forget = ThreadLocks.add(shared, timeToLive.isPresent());
    }

    /** Returns the hold of a new grant, whose lease is the time to live. */
    static RegistryHold owning(Lease lease, Optional<Duration> timeToLive, LockBackend backend) {
        return new RegistryHold(new SharedLease(lease, Locked.Mode.EXCLUSIVE), timeToLive, backend);
    }

    /** Returns a hold that takes over a share of the lease of an enclosing call. */
    static RegistryHold sharing(SharedLease shared, Optional<Duration> timeToLive, LockBackend backend) {
        RegistryHold hold = new RegistryHold(shared, timeToLive, backend);
        timeToLive.ifPresent(hold::startTimer);
        return hold;
    }

    private void startTimer(Duration length) {
        stopTimer();
        long nanos = TimeUnit.NANOSECONDS.convert(length);
        timerEndNanos = backend.time().nanoTime() + nanos;
        timer = backend.time().schedule(() -> Callbacks.run(backend.executor(), this::leave), nanos);
    }

    private void stopTimer() {
        if (timer != null) {
            timer.cancel();
        }
    }

    String name() {
        return lease.name();
    }

    /** Returns whether the lock has a time to live, and has ended. */
    boolean hasExpired() {
        return timeToLive.isPresent() && (left.get() || !lease.isValid());
    }

    /** Counts a nested call. It can lengthen the time to live, but not shorten it. */
    void enter(Optional<Duration> wanted) {
        LockedRun.throwIfLost(lease);
        Duration rest = timer == null
                ? lease.validity()
                : Duration.ofNanos(timerEndNanos - backend.time().nanoTime());
        if (timeToLive.isPresent() && wanted.isPresent() && wanted.get().compareTo(rest) > 0) {
            renew(wanted);
        }
        calls++;
    }

    /** Counts an unlock. Returns whether it was the last one. */
    boolean exit() {
        return --calls == 0;
    }

    void renew(Optional<Duration> length) {
        throwIfEnded();
        if (timeToLive.isPresent() && length.isPresent() && timer == null) {
            lease.renew(length.get());
            return;
        }
        lease.renew();
        if (timer != null) {
            timeToLive = length.or(() -> timeToLive);
            timeToLive.ifPresent(this::startTimer);
        }
    }

    /** Gives up the share of an expired lock. A second call has no effect. */
    void leave() {
        if (left.compareAndSet(false, true)) {
            // A lost lease leaves its thread by itself, and must still fail the open transactions.
            if (lease.isValid()) {
                forget.run();
            }
            shared.closeAsync();
        }
    }

    void release() {
        stopTimer();
        forget.run();
        try {
            if (!left.compareAndSet(false, true)) {
                throwIfEnded();
            } else if (shared.leave()) {
                lease.release();
            } else {
                LockedRun.throwIfLost(lease);
            }
        } catch (LeaseLostException lost) {
            throw new ConcurrentModificationException(
                    lost.getMessage() + "; another process may have changed the data since", lost);
        }
    }

    private void throwIfEnded() {
        try {
            lease.checkpoint();
        } catch (IllegalStateException releasedByTimer) {
            throw new LeaseLostException(lease.name(), LossReason.EXPIRED);
        }
    }
}
