package io.claviger.spring;

import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.spi.Callbacks;
import io.claviger.spi.LockedRun;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import org.jspecify.annotations.Nullable;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.RenewableLockRegistry;

/**
 * Gives Spring Integration its locks. A lock belongs to the thread that acquired it, and is reentrant.
 *
 * <p><b>Duration.</b> A lock lasts until it is unlocked, and needs no renewal. Only a lock with a time to live expires,
 * unless {@link #renewLock} renews it.
 *
 * <p><b>Loss.</b> If the lock was lost, {@code unlock} throws a {@link ConcurrentModificationException}. Every other call
 * with this lock throws a {@link LeaseLostException}.
 */
public final class ClavigerLockRegistry implements RenewableLockRegistry<DistributedLock> {
    private final LockClient client;
    private final ThreadLocal<Map<String, Hold>> holds = ThreadLocal.withInitial(HashMap::new);

    /** Creates a registry. The caller closes the client. */
    public ClavigerLockRegistry(LockClient client) {
        this.client = client;
    }

    /**
     * Returns the lock whose name is the key as text. Other users of the client share it under that name.
     *
     * @throws IllegalArgumentException if equal keys can have different texts, as without a {@code toString} method
     */
    @Override
    public DistributedLock obtain(Object key) {
        return new ReentrantView(NameText.of(key));
    }

    /**
     * Restarts the time to live of a lock.
     *
     * @throws IllegalMonitorStateException if this thread does not hold the lock
     */
    @Override
    public void renewLock(Object key) {
        held(NameText.of(key)).lease.renew();
    }

    /**
     * Restarts the time to live of a lock with another length. A lock without a time to live still has none afterwards.
     *
     * @throws IllegalMonitorStateException if this thread does not hold the lock
     */
    @Override
    public void renewLock(Object key, Duration timeToLive) {
        Hold hold = held(NameText.of(key));
        if (hold.expires) {
            hold.lease.renew(timeToLive);
        } else {
            hold.lease.renew();
        }
    }

    private Hold held(String name) {
        Hold hold = holds.get().get(name);
        if (hold == null) {
            throw new IllegalMonitorStateException("this thread does not own the lock '" + name + "'");
        }
        return hold;
    }

    /** A lock of one thread, and the number of its calls that have not been unlocked. */
    private static final class Hold {
        private final Lease lease;
        private final boolean expires;
        private final @Nullable Runnable forget;
        private int calls = 1;

        /**
         * Creates a hold.
         *
         * @param forget removes the lock from its thread; null if a method with {@link Locked} releases the lock
         */
        Hold(Lease lease, boolean expires, @Nullable Runnable forget) {
            this.lease = lease;
            this.expires = expires;
            this.forget = forget;
        }

        void enter(Optional<Duration> timeToLive) {
            LockedRun.throwIfLost(lease);
            if (expires && timeToLive.isPresent() && timeToLive.get().compareTo(lease.validity()) > 0) {
                lease.renew(timeToLive.get());
            }
            calls++;
        }

        void release() {
            if (forget == null) {
                return;
            }
            forget.run();
            try {
                lease.release();
            } catch (LeaseLostException lost) {
                throw new ConcurrentModificationException(
                        lost.getMessage() + "; another process may have changed the data since", lost);
            }
        }
    }

    /** Sends a request for a lock. The result is empty if the lock was not granted in time. */
    private interface Request<E extends Exception> {
        Optional<Lease> send(io.claviger.DistributedLock lock) throws E;
    }

    private final class ReentrantView implements DistributedLock {
        private final String name;

        ReentrantView(String name) {
            this.name = name;
        }

        private <E extends Exception> boolean take(Optional<Duration> timeToLive, Request<E> request) throws E {
            Hold hold = holds.get().get(name);
            if (hold != null) {
                hold.enter(timeToLive);
                return true;
            }
            Optional<Lease> ofMethod =
                    ThreadLocks.find(name, Locked.Mode.EXCLUSIVE).filter(Lease::isExclusive);
            if (ofMethod.isPresent()) {
                holds.get().put(name, new Hold(ofMethod.get(), false, null));
                return true;
            }
            LockOptions options = timeToLive.map(LockOptions::manualLease).orElse(LockOptions.DEFAULT);
            Optional<Lease> granted = request.send(client.lock(name, options));
            granted.ifPresent(lease -> holds.get()
                    .put(name, new Hold(lease, timeToLive.isPresent(), ThreadLocks.add(lease, Locked.Mode.EXCLUSIVE))));
            return granted.isPresent();
        }

        @Override
        public void lock() {
            take(Optional.empty(), ReentrantView::acquireUninterruptibly);
        }

        @Override
        public void lock(Duration timeToLive) {
            take(Optional.of(timeToLive), ReentrantView::acquireUninterruptibly);
        }

        private static Optional<Lease> acquireUninterruptibly(io.claviger.DistributedLock lock) {
            return Optional.of(Callbacks.join(lock.acquireAsync()));
        }

        @Override
        public void lockInterruptibly() throws InterruptedException {
            throwIfInterrupted();
            take(Optional.empty(), lock -> Optional.of(lock.acquire()));
        }

        @Override
        public boolean tryLock() {
            return take(Optional.empty(), io.claviger.DistributedLock::tryAcquire);
        }

        @Override
        public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
            return tryLock(Duration.ofNanos(unit.toNanos(time)), Optional.empty());
        }

        @Override
        public boolean tryLock(Duration wait, Duration timeToLive) throws InterruptedException {
            return tryLock(wait, Optional.of(timeToLive));
        }

        private boolean tryLock(Duration wait, Optional<Duration> timeToLive) throws InterruptedException {
            throwIfInterrupted();
            return take(timeToLive, lock -> lock.acquire(wait.isNegative() ? Duration.ZERO : wait));
        }

        private static void throwIfInterrupted() throws InterruptedException {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
        }

        @Override
        public void unlock() {
            Hold hold = held(name);
            hold.calls--;
            if (hold.calls == 0) {
                holds.get().remove(name);
                hold.release();
            }
        }

        @Override
        public Condition newCondition() {
            throw new UnsupportedOperationException("a distributed lock has no conditions");
        }

        @Override
        public String toString() {
            return "Lock[" + name + "]";
        }
    }
}
