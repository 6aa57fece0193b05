package io.claviger.mysql;

import io.claviger.spi.SendTime;

/**
 * A request, a grant or a release that takes part in the steps of its {@link Lanes lane}. It compares the row with what it wants,
 * so repeating a step does no harm. The lane calls it from one thread at a time, except for {@link #isDone} and {@link #clientClosed}.
 */
interface LaneMember {
    /** The kinds of members, in their order within a step. A request then sees the permits that its own client has freed. */
    enum Kind {
        RELEASE,
        GRANT,
        REQUEST
    }

    /**
     * One read of a row, with at most one write.
     *
     * @param sent precedes the server's time of the read, so a validity that counts from here is safe (SPEC S7)
     * @param isHeartbeat whether all members renew their sessions, so that they share the write
     */
    record Step(LockRow row, SendTime sent, boolean isHeartbeat) {}

    Kind kind();

    /**
     * Returns whether a step may save its read, and use an earlier one that has found no waiters. That is as safe as a client
     * which pauses before its write, but the engine's time is then that of the earlier read.
     */
    default boolean acceptsRead(long ageNanos) {
        return false;
    }

    /** Returns whether this member takes part in a step on this row during the pause (SPEC M3). Such a step grants nothing. */
    default boolean goesOnInPause(LockRow row) {
        return false;
    }

    /** Applies commands to the engine, and returns the action for the case that the step succeeds. It must tell no caller before that. */
    Runnable advance(Step step);

    /** Called if the write of the last step got no response, and so may have taken effect. */
    default void writeUnconfirmed() {}

    /** Called after a step has failed. The lane repeats it unless all members are done. */
    void failed(Throwable cause);

    boolean isDone();

    /** Returns the time until the member needs a heartbeat. */
    default long heartbeatInNanos() {
        return Long.MAX_VALUE;
    }

    /** Returns the time until the member needs a step for any other reason. */
    default long nextStepNanos() {
        return Long.MAX_VALUE;
    }

    default void clientClosed() {}
}
