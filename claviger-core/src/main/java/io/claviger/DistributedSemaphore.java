package io.claviger;

/**
 * A semaphore that several processes share: a name with a fixed number of permits. As a {@link DistributedLock}, it
 * takes one permit.
 *
 * <p>Thread-safe. While a name is held or waited for, all clients must request it with the same capacity. A request
 * with another capacity fails with a {@link RejectedException} (SPEC S10). For a number of holders that can
 * change, use {@link LockClient#limit}.
 */
public interface DistributedSemaphore extends DistributedLock {

    /** Returns the number of permits that the name has. */
    int capacity();

    /**
     * Returns a lock that takes several permits at once: all of them or none.
     *
     * @param permits the number of permits, from 1 to the capacity
     * @throws IllegalArgumentException if the number is out of this range
     */
    DistributedLock permits(int permits);
}
