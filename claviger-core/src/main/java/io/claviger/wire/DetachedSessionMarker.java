package io.claviger.wire;

/**
 * Marks the id of a session that holds a {@linkplain Request.OfDetached detached lock}. So a listing can tell such a lock
 * from one whose client renews it all the time, although the engine does not know the difference.
 *
 * <p>One in a million other sessions has the mark by chance, so use it only for display. Session ids are stored, so the
 * mark must never change.
 */
public final class DetachedSessionMarker {
    private static final long MARK = 0xDE7ACL;
    private static final int MARK_BITS = 20;
    private static final int OTHER_BITS = Long.SIZE - MARK_BITS;

    private DetachedSessionMarker() {}

    /** Returns a session id with the mark, made of random bits. */
    public static long session(long randomBits) {
        return MARK << OTHER_BITS | randomBits >>> MARK_BITS;
    }

    /** Returns whether a session id has the mark. */
    public static boolean isMarked(long session) {
        return session >>> OTHER_BITS == MARK;
    }
}
