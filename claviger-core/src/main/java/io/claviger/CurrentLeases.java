package io.claviger;

import io.claviger.internal.holds.ThreadHold;
import io.claviger.internal.holds.ThreadHolds;
import java.util.List;
import java.util.Optional;

/**
 * The leases under which the current thread runs a task. Guards of storage read their fencing tokens here, so the code
 * of the task need not pass them as arguments.
 *
 * <p>{@link LockClient#runLocked(String, LockedTask)} and {@code tryRunLocked} add their lease. Other code does the same
 * to move a lease to the thread that works under it:
 *
 * <pre>{@code
 * try (lease) {
 *     CurrentLeases.run(lease, held -> work.pay(orders, 7));
 * }
 * }</pre>
 *
 * <p>Fences also see an exclusive lease that is not manual in the thread whose blocking call has acquired or adopted it, until the lease is closed or first
 * passed to this class. {@link #get} does not list such a lease. Other threads that the task starts or uses do not see its leases.
 */
public final class CurrentLeases {
    private CurrentLeases() {}

    /** Returns the leases of the current thread, the first acquired first. The result does not change later. */
    public static List<Lease> get() {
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
        ThreadHold hold = new ThreadHold(lease, Optional.empty());
        hold.add();
        return hold::remove;
    }
}
