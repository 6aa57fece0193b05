package io.claviger.internal.holds;

import io.claviger.internal.holds.CallerTransaction.Observation;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * One run of code under a share of a lease, such as the time from {@code lock()} to {@code unlock()}. At its end, it lets the
 * transaction in which it has run {@linkplain TransactionHold keep} an exclusive lock. The caller then releases its own share.
 */
public final class LockedCode {
    private final SharedLease shared;
    private final Observation observation;
    private final Thread thread = Thread.currentThread();
    private final AtomicBoolean isRunning = new AtomicBoolean(true);

    private LockedCode(SharedLease shared, Observation observation) {
        this.shared = shared;
        this.observation = observation;
    }

    /**
     * Begins code in this thread.
     *
     * @throws IllegalStateException if it would read data from before the grant. The caller's share is then released
     */
    public static LockedCode begin(SharedLease shared) {
        return begin(shared, /* checksReads= */ true);
    }

    /** @param checksReads false if the end may never be reported, so that the code's reads cannot be told from later ones */
    static LockedCode begin(SharedLease shared, boolean checksReads) {
        try {
            return new LockedCode(
                    shared,
                    CallerTransaction.PROVIDED
                            .filter(_ -> shared.target().isExclusive())
                            .map(framework -> framework.observe(shared, checksReads))
                            .orElse(Observation.NONE));
        } catch (RuntimeException | Error refused) {
            shared.closeUnused();
            throw refused;
        }
    }

    boolean isInTransaction() {
        return !observation.endOfTransaction().isDone();
    }

    /**
     * Ends the code.
     *
     * @param isUnlock whether the program has released the lock itself. That takes effect at once if the code has not needed its
     *     caller's transaction. The caller of a task may go on to use what the task has read
     * @throws IllegalStateException if the code has read data from before the grant
     */
    public void end(boolean isUnlock) {
        try {
            // The transaction of another thread knows nothing of this code.
            if (isRunning.getAndSet(false) && thread.equals(Thread.currentThread())) {
                if (!(isUnlock && observation.hasOnlyOwnTransactions())) {
                    TransactionHold.keep(shared, observation.endOfTransaction());
                }
                observation.checkReads();
            }
        } finally {
            observation.end();
        }
    }

    /** Ends code that has done nothing, or whose lease is no longer this thread's concern. Any thread may call it. */
    public void abandon() {
        isRunning.set(false);
        observation.end();
    }
}
