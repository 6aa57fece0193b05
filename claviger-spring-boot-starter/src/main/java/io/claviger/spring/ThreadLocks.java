package io.claviger.spring;

import io.claviger.CurrentLeases;
import io.claviger.Lease;
import io.claviger.spi.LockedRun;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;

/**
 * The locks that the current thread has acquired with {@link Locked} or a {@link ClavigerLockRegistry}.
 *
 * <p>A lock stays here until its holder removes it, even if it is lost. A lock with a time to live may never be
 * removed, so it leaves the thread when it ends. Only the transactions that were open then still know it.
 */
final class ThreadLocks {
    private static final ThreadLocal<ThreadLocks> OF_THREAD = ThreadLocal.withInitial(ThreadLocks::new);

    private final List<Held> locks = new CopyOnWriteArrayList<>();

    /** The open transactions, each with the locks with a time to live under which it has run. */
    private final Map<Object, List<Held>> transactions = new WeakHashMap<>();

    private static final class Held {
        private final SharedLease shared;
        private final boolean expires;
        private final Runnable beforeSharing;
        private volatile boolean removed;

        Held(SharedLease shared, boolean expires, Runnable beforeSharing) {
            this.beforeSharing = beforeSharing;
            this.shared = shared;
            this.expires = expires;
        }

        boolean hasExpired() {
            return expires && !shared.lease().isValid();
        }
    }

    private ThreadLocks() {}

    private static ThreadLocks current() {
        ThreadLocks current = OF_THREAD.get();
        current.locks.removeAll(current.locks.stream().filter(Held::hasExpired).toList());
        return current;
    }

    /**
     * Takes a share of a lock that this thread holds already. A second request for it would wait for the first one
     * forever.
     *
     * @param enough whether a lease has enough permits
     * @throws IllegalStateException if the thread holds the lock in another mode
     * @throws io.claviger.LeaseLostException if the thread has lost it
     */
    static Optional<SharedLease> share(String name, Locked.Mode wanted, Predicate<Lease> enough) {
        for (Held held : current().locks) {
            Lease lease = held.shared.lease();
            if (lease.name().equals(name)) {
                held.shared.checkMode(wanted);
                held.beforeSharing.run();
                if (!held.expires) {
                    LockedRun.throwIfLost(lease);
                }
                if (lease.isValid() && enough.test(lease) && held.shared.share()) {
                    return Optional.of(held.shared);
                }
            }
        }
        return Optional.empty();
    }

    /**
     * Adds a lock to this thread.
     *
     * @param expires whether the lock has a time to live
     * @return removes the lock again. Any thread may call it
     */
    static Runnable add(SharedLease shared, boolean expires) {
        Held held = new Held(shared, expires, () -> {});
        Runnable remove = current().add(held);
        Runnable outdated = expires ? CurrentLeases.addWhileValid(shared.lease()) : CurrentLeases.add(shared.lease());
        return () -> {
            remove.run();
            outdated.run();
        };
    }

    private Runnable add(Held held) {
        locks.add(held);
        if (held.expires) {
            for (List<Held> watched : transactions.values()) {
                watched.removeIf(earlier -> earlier.removed);
                watched.add(held);
            }
        }
        return () -> {
            held.removed = true;
            locks.remove(held);
        };
    }

    /**
     * Lets this thread share a lock under which its transactions do not run.
     *
     * @param awaitOthers blocks until no other thread works under the lock
     * @return ends the offer
     */
    static Runnable lend(SharedLease shared, Runnable awaitOthers) {
        return current().add(new Held(shared, false, awaitOthers));
    }

    /** Records that a transaction begins in this thread. */
    static void begin(Object transaction) {
        ThreadLocks current = current();
        List<Held> expiring =
                current.locks.stream().filter(held -> held.expires).toList();
        current.transactions.put(transaction, new ArrayList<>(expiring));
    }

    /** Throws a {@link io.claviger.LeaseLostException} if a lock is lost under which a transaction has run. */
    static void throwIfLost(Object transaction) {
        CurrentLeases.get().forEach(LockedRun::throwIfLost);
        for (Held held : OF_THREAD.get().transactions.getOrDefault(transaction, List.of())) {
            if (!held.removed) {
                LockedRun.throwIfLost(held.shared.lease());
            }
        }
    }

    static void end(Object transaction) {
        OF_THREAD.get().transactions.remove(transaction);
    }
}
