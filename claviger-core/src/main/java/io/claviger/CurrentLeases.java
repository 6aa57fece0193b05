package io.claviger;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The leases under which the current thread runs a task. Guards of storage read their fencing tokens here, so the code
 * of the task need not pass them on.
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
    private static final ThreadLocal<List<Current>> LEASES = ThreadLocal.withInitial(CopyOnWriteArrayList::new);

    private record Current(Lease lease, boolean onlyWhileValid) {}

    private CurrentLeases() {}

    /** Returns the leases of the current thread, the first acquired first. The result does not change later. */
    public static List<Lease> get() {
        return withoutEnded().stream().map(Current::lease).distinct().toList();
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
     * Lets a lease count as current in this thread until the result is run. It is for locks that do not end with a
     * method call, such as those that last until the end of a transaction.
     *
     * @return removes the lease again. Run it once, in any thread
     */
    public static Runnable add(Lease lease) {
        return add(new Current(lease, false));
    }

    /**
     * Like {@link #add(Lease)}, but the end of the lease also removes it. It is for locks that their holder may leave
     * to expire. Guards of storage do not protect the writes that follow the end.
     */
    public static Runnable addWhileValid(Lease lease) {
        return add(new Current(lease, true));
    }

    private static Runnable add(Current lease) {
        List<Current> leases = lease.onlyWhileValid ? withoutEnded() : LEASES.get();
        leases.add(lease);
        return () -> leases.remove(lease);
    }

    private static List<Current> withoutEnded() {
        List<Current> leases = LEASES.get();
        // Not removeIf, which holds the list's monitor: a lease that finds its end calls listeners.
        leases.removeAll(leases.stream()
                .filter(current -> current.onlyWhileValid && !current.lease.isValid())
                .toList());
        return leases;
    }
}
