package io.claviger.server;

import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Waits for a condition, with a time limit. */
public final class TestWait {
    private static final long LIMIT_NANOS = 60_000_000_000L;
    private static final long MOMENT_NANOS = 100_000_000L;
    private static final long POLL_NANOS = 200_000;

    private TestWait() {}

    /** Gives something that must not happen the time to happen. A busy machine can hide a fault then, but not invent one. */
    public static void aMomentFor(BooleanSupplier fault) {
        long end = System.nanoTime() + MOMENT_NANOS;
        until(() -> fault.getAsBoolean() || System.nanoTime() - end > 0);
    }

    /** Returns as soon as the condition is true. */
    public static void until(BooleanSupplier condition) {
        until(condition, "a condition");
    }

    /** Returns as soon as the condition is true, and names it if it does not become true. */
    public static void until(BooleanSupplier condition, String what) {
        long deadline = System.nanoTime() + LIMIT_NANOS;
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                throw new AssertionError("waited in vain for " + what);
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }
}
