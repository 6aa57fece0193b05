package io.claviger.server.admin;

import io.claviger.engine.LockSummary;

/** Selects the locks of a listing. The admin API uses the names of the constants in lower case. */
public enum LockFilter {
    /** All locks in use. */
    ALL,
    /** Locks with waiters. */
    WAITED,
    /** Locks that are held for more than 5 minutes. */
    LONG,
    /** Semaphores and reader-writer locks. */
    SEMAPHORES;

    private static final int LONG_SECONDS = 300;

    boolean matches(LockSummary lock) {
        return switch (this) {
            case ALL -> true;
            case WAITED -> lock.waiting() > 0;
            case LONG -> lock.heldSeconds() > LONG_SECONDS;
            case SEMAPHORES -> lock.capacity() > 1;
        };
    }
}
