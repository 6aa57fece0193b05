package io.claviger;

import io.claviger.kv.KeyValueStore;

/**
 * A feature that some backends lack. Methods that need a missing feature, such as semaphores, throw an
 * {@link UnsupportedOperationException}.
 */
public enum Capability {
    /** Waiters get the lock in the order of their requests (SPEC L2). */
    FIFO_QUEUE,
    /** The next waiter learns of a release at once, without polling (SPEC L1, L4). */
    PUSHED_GRANTS,
    /** Semaphores: names with more than one permit. */
    SEMAPHORES,
    /** Reader-writer locks. */
    READ_WRITE_LOCKS,
    /** A lease can be passed to another process as a text; see {@link Lease#handOff()}. */
    HAND_OFF,
    /** A request fails with a {@link DeadlockException} if its actor would wait in a cycle of actors forever. */
    DEADLOCK_DETECTION,
    /** The client has a {@link KeyValueStore}. */
    KEY_VALUE,
    /** A {@link Watch} gets each change at once. Without this feature it polls, and gets only snapshots. */
    PUSHED_CHANGES
}
