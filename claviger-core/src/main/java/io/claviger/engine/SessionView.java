package io.claviger.engine;

/**
 * The state of a live session, at one index.
 *
 * @param id the id of the session
 * @param kind how long the session lives
 * @param label a description of the client for display
 * @param attachment the current connection epoch
 * @param ageNanos the time since the session was opened
 * @param leftNanos the time until the session ends without a renewal; {@link Long#MAX_VALUE} if it has no time to live
 * @param claims the number of grants and waiters
 */
public record SessionView(
        long id, SessionKind kind, String label, int attachment, long ageNanos, long leftNanos, int claims) {}
