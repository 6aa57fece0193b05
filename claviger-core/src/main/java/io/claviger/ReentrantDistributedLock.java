package io.claviger;

import io.claviger.backend.LeaseLossCheck;
import io.claviger.internal.holds.LockNamespace;
import io.claviger.internal.holds.LockTarget;
import io.claviger.internal.holds.LockedCode;
import io.claviger.internal.holds.ReentrantView;
import io.claviger.internal.holds.SharedLease;
import io.claviger.internal.holds.ThreadHold;
import io.claviger.internal.holds.ThreadHolds;
import io.claviger.internal.holds.TransactionHold;
import io.claviger.internal.holds.TransactionLease;
import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.function.Supplier;

/**
 * A {@link DistributedLock} as a {@link Lock} that belongs to a thread, like {@code ReentrantLock} (SPEC R1 to R3). The
 * first {@code lock()} of a thread acquires a lease, further ones only count, and the last {@code unlock()} releases it.
 * Example:
 *
 * <pre>{@code
 * Lock lock = client.lock("orders/7").asReentrantLock();
 * lock.lock();
 * try {
 *     pay(7); // may lock "orders/7" again
 * } finally {
 *     lock.unlock();
 * }
 * }</pre>
 *
 * <p>All views of one name and one client share the counts. The options of the first {@code lock()} apply. A writer can
 * also take the read lock, and stays the writer until it has unlocked both. A reader that requests the write lock would
 * wait for itself, so it gets an {@link IllegalStateException}.
 *
 * <p>The thread also shares the lease with Spring's {@code @Locked} and lock registry, in any order. The last of them to
 * end releases it. The counts and {@code unlock()} cover only the calls of views.
 *
 * <p>On a semaphore, an inner call cannot share the lease if it needs more permits than the outer one, and may then
 * throw an {@link IllegalStateException}. Calls on a pool share an item only if they use the same {@link Pool} object.
 *
 * <p>With the starter for Spring, an exclusive lock also lasts until the end of the transaction in which its code has run; see
 * {@link Lease#close()}.
 *
 * <p>After a loss, each further {@code lock()} of the thread and its last {@code unlock()} throw a
 * {@link LeaseLostException}. The lease is one of the thread's {@link CurrentLeases}. Thread-safe.
 */
public final class ReentrantDistributedLock extends ReentrantView implements Lock {
    /** The namespace of one lock, whose grants are not shared with any other lock. */
    record SingleLockNamespace(DistributedLock lock) implements LockNamespace {
        @Override
        public TimeSource time() {
            throw new IllegalStateException("the options of " + lock + " are unknown, so its leases cannot be manual");
        }
    }

    /** A {@code lock()} that is not unlocked yet. It has one share of the lease. */
    private static final class ViewHold extends ThreadHold {
        private final SharedLease shared;
        private final LockTarget requested;
        private final boolean expires;
        private final LockedCode code;

        ViewHold(SharedLease shared, LockTarget requested, boolean expires) {
            super(shared);
            this.shared = shared;
            this.requested = requested;
            this.expires = expires && shared.target().expires();
            this.code = LockedCode.begin(shared);
        }

        void begin() {
            countExpiring(1);
            add();
        }

        /** Leaves the share to the caller. */
        void end() {
            remove();
            countExpiring(-1);
            code.end(/* isUnlock= */ true);
        }

        private void countExpiring(int change) {
            if (expires) {
                shared.renewals().orElseThrow().countExpiring(change);
            }
        }

        @Override
        public boolean hasTimeToLive() {
            return expires;
        }

        /** Guards of storage must refuse the writes that follow an expiry. */
        @Override
        public boolean isCurrent() {
            return true;
        }
    }

    private final DistributedLock lock;
    private final Supplier<Lease> acquireUninterruptibly;
    private final LockTarget target;

    ReentrantDistributedLock(DistributedLock lock, Supplier<Lease> acquireUninterruptibly, LockTarget target) {
        super(target);
        this.lock = lock;
        this.acquireUninterruptibly = acquireUninterruptibly;
        this.target = target;
    }

    /** Creates the view of a lock that hides its backend. It counts as a mutex of its own. */
    ReentrantDistributedLock(DistributedLock lock, Supplier<Lease> acquireUninterruptibly) {
        this(
                lock,
                acquireUninterruptibly,
                new LockTarget(new SingleLockNamespace(lock), lock.name(), 1, 1, LockOptions.DEFAULT));
    }

    @Override
    public void lock() {
        if (!reenter()) {
            // The contract of Lock.lock(): an interrupt neither ends the wait nor loses the position in the queue.
            enter(TransactionLease.plain(acquireUninterruptibly::get));
        }
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        if (!reenter()) {
            enter(TransactionLease.plain(lock::acquire));
        }
    }

    @Override
    public boolean tryLock() {
        return reenter() || entered(TransactionLease.plain(lock::tryAcquire));
    }

    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        Duration wait = Duration.ofNanos(Math.max(0, unit.toNanos(time)));
        return reenter() || entered(TransactionLease.plain(() -> lock.acquire(wait)));
    }

    /**
     * Undoes one {@code lock()} of this thread, and releases the lease if that was the last.
     *
     * @throws IllegalMonitorStateException if this thread has not locked
     * @throws LeaseLostException if this is the last unlock and the lease was lost. The thread then holds nothing
     */
    @Override
    public void unlock() {
        ViewHold entry = newestEntry();
        try {
            entry.end();
        } finally {
            releaseShare(entry);
        }
    }

    private void releaseShare(ViewHold entry) {
        if (entry.shared.releaseShare()) {
            entry.lease().release();
        } else if (!entry.lease().isValid() && entriesOfLock().isEmpty()) {
            LeaseLossCheck.throwIfLost(entry.lease());
        }
    }

    /** Returns how often this thread has locked and not unlocked, even if the lease is lost. */
    public int getHoldCount() {
        return entries().size();
    }

    /** Returns whether this thread has locked, and its lease is still valid. */
    public boolean isHeldByCurrentThread() {
        return getHoldCount() > 0 && lease().isValid();
    }

    /**
     * Returns the lease of this thread, for its token and its loss listeners. Only {@link #unlock()} should release it.
     *
     * @throws IllegalMonitorStateException if this thread has not locked
     */
    public Lease lease() {
        return newestEntry().lease();
    }

    /** Always throws, because a distributed lock has no conditions. */
    @Override
    public Condition newCondition() {
        throw new UnsupportedOperationException("a distributed lock has no conditions");
    }

    @Override
    public String toString() {
        return lock + " as a reentrant lock";
    }

    private List<ViewHold> entriesOfLock() {
        return ThreadHolds.find(target, ViewHold.class, entry -> entry.requested.isOfSameLock(target));
    }

    /** Returns the entries of the views with the same permits. Readers and writers count separately. */
    private List<ViewHold> entries() {
        return ThreadHolds.find(
                target,
                ViewHold.class,
                entry -> entry.requested.isOfSameLock(target)
                        && entry.requested.permits() == target.permits()
                        && entry.requested.capacity() == target.capacity());
    }

    private ViewHold newestEntry() {
        List<ViewHold> entries = entries();
        if (entries.isEmpty()) {
            throw new IllegalMonitorStateException("this thread has not locked '" + target.name() + "'");
        }
        return entries.get(entries.size() - 1);
    }

    private boolean reenter() {
        List<ViewHold> outer = entriesOfLock();
        if (outer.isEmpty()) {
            // A minimum hold time must keep a second use in one transaction from running.
            if (target.options().atLeast().isPresent()
                    && TransactionHold.idle(target).isPresent()) {
                return false;
            }
            Optional<SharedLease> held = ThreadHolds.share(target);
            held.ifPresent(shared -> new ViewHold(shared, target, target.expires()).begin());
            return held.isPresent();
        }
        // Among views, the lease and the options of the first lock() apply.
        ViewHold first = outer.get(0);
        first.lease().checkpoint();
        if (!first.shared.target().serves(target)) {
            throw first.shared.target().tooWeakFor(target);
        }
        first.shared.share();
        new ViewHold(first.shared, target, first.expires).begin();
        return true;
    }

    private boolean entered(Optional<Lease> lease) {
        lease.ifPresent(this::enter);
        return lease.isPresent();
    }

    private void enter(Lease lease) {
        new ViewHold(new SharedLease(lease, target), target, target.expires()).begin();
    }
}
