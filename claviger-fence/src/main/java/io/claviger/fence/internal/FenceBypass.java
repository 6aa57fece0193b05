package io.claviger.fence.internal;

/** Marks a thread whose statements the fence must leave alone. It uses no JDBC, because the other fences do not need that. */
public final class FenceBypass {
    private static final ThreadLocal<Boolean> IS_ACTIVE = new ThreadLocal<>();

    private FenceBypass() {}

    public static boolean isActive() {
        return IS_ACTIVE.get() != null;
    }

    public static void begin() {
        IS_ACTIVE.set(true);
    }

    public static void end() {
        IS_ACTIVE.remove();
    }
}
