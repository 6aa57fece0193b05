package io.claviger.engine;

/**
 * Marks the sessions that a server opens for its own purposes, and under whose grants no client works. It is normal that
 * they expire. So the {@link EngineObserver} is notified neither of their expiry, nor of the end of their grants,
 * except by a revocation. Such a grant is a <i>reservation</i>: the waiter's client adopts it next, and the observer and
 * watches count the two as one grant.
 *
 * <p>The mark is a part of the secret. So snapshots keep it, and no result of a command depends on it. A client cannot
 * set it, because servers store only the hashes of clients' secrets.
 */
public final class AuxiliarySessionMarker {
    /** The time to live of the marked sessions that only keep the reply to a write (H6). No other marked one has it. */
    public static final long WRITE_NANOS = 60_000_000_000L;

    /** "auxiliar" in ASCII. */
    private static final long MARK = 0x617578696c696172L;

    private AuxiliarySessionMarker() {}

    /** Returns a secret that marks a session. The caller chooses its other 64 bits. */
    public static OwnerKey secret(long session, long bits) {
        return new OwnerKey(session ^ MARK, bits);
    }

    static boolean isMarked(long session, OwnerKey secret) {
        return secret.high() == (session ^ MARK);
    }

    /** Returns whether a session only keeps the reply to a write. */
    public static boolean isWriteSession(long session, OwnerKey secret, long ttlNanos) {
        return ttlNanos == WRITE_NANOS && isMarked(session, secret);
    }
}
