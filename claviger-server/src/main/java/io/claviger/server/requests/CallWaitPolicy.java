package io.claviger.server.requests;

import java.util.function.BooleanSupplier;

/**
 * Specifies how long a call may wait.
 *
 * @param nanos the maximum time; 0 if the call responds at once
 * @param admission is called before the call begins to wait, on the engine's thread. Returns whether there is room for
 *     it
 */
public record CallWaitPolicy(long nanos, BooleanSupplier admission) {
    /** The call responds at once. */
    public static final CallWaitPolicy NONE = new CallWaitPolicy(0, () -> false);
}
