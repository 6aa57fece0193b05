package io.claviger.server.requests;

import java.util.function.BooleanSupplier;

/**
 * Says how long a call may wait.
 *
 * @param nanos the longest time; 0 if the call answers at once
 * @param admission is asked before the call begins to wait, on the engine's thread. Returns whether there is room for it
 */
public record Wait(long nanos, BooleanSupplier admission) {
    /** The call answers at once. */
    public static final Wait NONE = new Wait(0, () -> false);
}
