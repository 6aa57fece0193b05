package io.claviger.spring;

import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.spi.Callbacks;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.RenewableLockRegistry;

/**
 * Gives Spring Integration its locks. A lock belongs to the thread that acquired it, and is reentrant.
 *
 * <p><b>Duration.</b> A lock lasts until it is unlocked, and needs no renewal. Only a lock with a time to live expires,
 * unless {@link #renewLock} renews it.
 *
 * <p><b>Loss.</b> If the lock was lost, {@code unlock} throws a {@link ConcurrentModificationException}, and
 * {@code renewLock} throws a {@link LeaseLostException}. The transactions that are open in its thread are rolled back.
 * A lock with a time to live has no other effect: the thread can acquire it again. A lock without one also fails the
 * later transactions of its thread, and its later requests for the lock, until it is unlocked.
 */
public final class ClavigerLockRegistry implements RenewableLockRegistry<DistributedLock> {
    /** The number of expired locks that a thread remembers, so that a late {@code unlock} can name the loss. */
    private static final int REMEMBERED = 100;

    private final LockClient client;
    private final ThreadLocal<Holds> holds = ThreadLocal.withInitial(Holds::new);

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
        holds.get().find(NameText.of(key)).renew(Optional.empty());
    }

    /**
     * Restarts the time to live of a lock with another length. A lock without a time to live still has none afterwards.
     *
     * @throws IllegalMonitorStateException if this thread does not hold the lock
     */
    @Override
    public void renewLock(Object key, Duration timeToLive) {
        holds.get().find(NameText.of(key)).renew(Optional.of(timeToLive));
    }

    /** The locks of one thread. */
    private static final class Holds {
        private final Map<String, RegistryHold> held = new HashMap<>();

        /** The oldest first. Their holders may never unlock them. */
        private final Map<String, RegistryHold> expired = new LinkedHashMap<>();

        RegistryHold find(String name) {
            RegistryHold hold = held.getOrDefault(name, expired.get(name));
            if (hold == null) {
                throw new IllegalMonitorStateException("this thread does not own the lock '" + name + "'");
            }
            return hold;
        }

        void remove(String name, RegistryHold hold) {
            held.remove(name, hold);
            expired.remove(name, hold);
        }

        void setExpiredAside() {
            for (RegistryHold hold :
                    held.values().stream().filter(RegistryHold::hasExpired).toList()) {
                held.remove(hold.name());
                expired.remove(hold.name());
                expired.put(hold.name(), hold);
                hold.leave();
            }
            while (expired.size() > REMEMBERED) {
                expired.remove(expired.keySet().iterator().next());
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
            Holds own = holds.get();
            own.setExpiredAside();
            RegistryHold hold = own.held.get(name);
            if (hold != null) {
                hold.enter(timeToLive);
                return true;
            }
            Optional<SharedLease> ofMethod = ThreadLocks.share(name, Locked.Mode.EXCLUSIVE, Lease::isExclusive);
            if (ofMethod.isPresent()) {
                own.held.put(name, RegistryHold.sharing(ofMethod.get(), timeToLive, client.backend()));
                return true;
            }
            LockOptions options = timeToLive.map(LockOptions::manualLease).orElse(LockOptions.DEFAULT);
            Optional<Lease> granted = request.send(client.lock(name, options));
            granted.ifPresent(lease -> own.held.put(name, RegistryHold.owning(lease, timeToLive, client.backend())));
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
            RegistryHold hold = holds.get().find(name);
            if (hold.exit()) {
                holds.get().remove(name, hold);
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
