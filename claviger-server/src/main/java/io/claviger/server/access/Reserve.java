package io.claviger.server.access;

/**
 * The rule by which identities share a limit of the server (A6): each must leave free an eighth of what it uses. So one
 * identity gets eight ninths at most, and each identity that uses less is still served.
 */
public final class Reserve {
    private static final int PART = 8;

    private Reserve() {}

    /** Returns whether an identity that uses this much leaves enough to the others. */
    public static boolean isLeft(long used, long free) {
        return used < PART || used / PART <= free;
    }
}
