package io.claviger.engine;

import java.util.OptionalInt;

/**
 * Translates a limit into permits of a semaphore, and back (SPEC S21).
 *
 * <p>All limits use one large capacity, and a holder takes that capacity divided by its limit. Callers with different
 * limits therefore agree on the capacity. The clients for Python and Node and the console repeat this arithmetic, and
 * processes of different releases share names, so it can never change.
 */
public final class LimitShares {
    /** The capacity of every limit. The next greater number is that of reader-writer locks. */
    public static final int CAPACITY = Integer.MAX_VALUE - 1;

    /**
     * The greatest limit: the square root of the capacity. Up to there, the remainder of the division is too small for
     * another holder.
     */
    public static final int MAX_LIMIT = 46_340;

    private LimitShares() {}

    /**
     * Returns the permits that a holder with this limit takes.
     *
     * @throws IllegalArgumentException if the limit is not from 1 to {@link #MAX_LIMIT}
     */
    public static int permits(int limit) {
        if (limit < 1 || limit > MAX_LIMIT) {
            throw new IllegalArgumentException("a limit is from 1 to " + MAX_LIMIT + ", but this is " + limit
                    + (limit < 1
                            ? ". Pass the number of holders to allow"
                            : ". For more holders, use a semaphore with a capacity"));
        }
        return CAPACITY / limit;
    }

    /** Returns the limit of a request or a grant; empty if it belongs to another kind of lock. */
    public static OptionalInt limit(int permits, int capacity) {
        if (capacity != CAPACITY || permits < CAPACITY / MAX_LIMIT) {
            return OptionalInt.empty();
        }
        int limit = CAPACITY / permits;
        return limit > 0 && CAPACITY / limit == permits ? OptionalInt.of(limit) : OptionalInt.empty();
    }
}
