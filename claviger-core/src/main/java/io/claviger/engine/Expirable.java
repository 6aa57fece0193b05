package io.claviger.engine;

/** An element that can expire: a session, a grant or a record. */
abstract class Expirable {
    static final int NOT_ARMED = -1;

    /** The position in the {@link DeadlineHeap}, or {@link #NOT_ARMED}. */
    int heapSlot = NOT_ARMED;

    /**
     * Returns the engine time at which the element expires without a renewal; {@link Long#MAX_VALUE} if it never
     * expires.
     */
    abstract long deadlineNanos();
}
