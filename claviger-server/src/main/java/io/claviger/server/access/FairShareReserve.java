package io.claviger.server.access;

/**
 * The rule by which identities share a limit of the server (A6): each must leave free an eighth of what it uses. So one
 * identity gets eight ninths at most, and each identity that uses less is still served.
 */
public final class FairShareReserve {
    private static final int RESERVE_DIVISOR = 8;

    private FairShareReserve() {}

    /** Returns whether an identity that uses this much leaves enough to the others. */
    public static boolean isLeft(long used, long free) {
        return used < RESERVE_DIVISOR || used / RESERVE_DIVISOR <= free;
    }
}
