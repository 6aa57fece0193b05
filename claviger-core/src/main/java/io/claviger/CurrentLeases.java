package io.claviger;

import io.claviger.internal.holds.ThreadHold;
import io.claviger.internal.holds.ThreadHolds;
import java.util.List;
import java.util.Optional;

/**
 * The leases under which the current thread runs a task. Guards of storage read their fencing tokens here, so the code
 * of the task need not pass them as arguments.
 *
 * <p>{@link LockClient#runLocked(String, LockedTask)} and {@code tryRunLocked} add their lease. Any other code can do
 * the same:
 *
 * <pre>{@code
 * try (Lease lease = client.lock("orders/7").acquire()) {
 *     CurrentLeases.run(lease, held -> work.pay(orders, 7));
 * }
 * }</pre>
 *
 * <p>Other threads that the task starts or uses do not see its leases.
 */
public final class CurrentLeases {
    private static final class ExpiringHold extends ThreadHold {
        ExpiringHold(Lease lease) {
            super(lease, Optional.empty());
        }

        @Override
        public boolean hasTimeToLive() {
            return true;
        }
    }

    private CurrentLeases() {}

    /** Returns the leases of the current thread, the first acquired first. The result does not change later. */
    public static List<Lease> get() {
        removeEnded();
        return ThreadHolds.find(ThreadHold.class, ThreadHold::isCurrent).stream()
                .map(ThreadHold::lease)
                .distinct()
                .toList();
    }

    /**
     * Runs a task in this thread while a lease counts as current. The lease is neither checked nor released.
     *
     * @throws E the exception of the task
     */
    public static <E extends Exception> void run(Lease lease, LockedTask<E> task) throws E {
        Runnable remove = add(lease);
        try {
            task.run(lease);
        } finally {
            remove.run();
        }
    }

    /**
     * Makes a lease current in this thread until the returned action runs. It is for locks that do not end with a
     * method call, such as those that last until the end of a transaction.
     *
     * @return an action that removes the lease. Run it once, in any thread
     */
    public static Runnable add(Lease lease) {
        return add(new ThreadHold(lease, Optional.empty()));
    }

    /**
     * Like {@link #add(Lease)}, but the end of the lease also removes it. It is for locks that their holder may leave
     * to expire. Guards of storage do not protect the writes that follow the end of the lease.
     */
    public static Runnable addWhileValid(Lease lease) {
        removeEnded();
        return add(new ExpiringHold(lease));
    }

    private static Runnable add(ThreadHold hold) {
        hold.add();
        return hold::remove;
    }

    private static void removeEnded() {
        ThreadHolds.find(ExpiringHold.class, ThreadHold::hasExpired).forEach(ThreadHold::remove);
    }
}
