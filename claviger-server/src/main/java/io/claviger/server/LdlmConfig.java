package io.claviger.server;

import java.time.Duration;

/**
 * Settings for clients of LDLM, over gRPC and REST. Immutable; {@link #DEFAULT} has the default values.
 *
 * @param keepOnDisconnect whether locks survive the end of the connection or REST session that acquired them
 * @param keepOnRestart whether locks survive a restart of a server with a data directory. With {@code keepOnDisconnect}
 *     they always do
 * @param leaseAfterRestart the lock timeout that locks without one get after a restart, at least 1 s
 * @param restSessionIdle how long a REST session may be idle before it expires, at least 1 s
 * @param keepAliveEvery how long a gRPC connection may be silent before the server pings the client, at least 1 s
 * @param keepAliveWithin how long the client has to respond to a ping before its connection is closed, at least 1 ms
 */
public record LdlmConfig(
        boolean keepOnDisconnect,
        boolean keepOnRestart,
        Duration leaseAfterRestart,
        Duration restSessionIdle,
        Duration keepAliveEvery,
        Duration keepAliveWithin) {
    // These constants must precede DEFAULT, because the constructor uses them.
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration MILLISECOND = Duration.ofMillis(1);

    /** The default settings, which {@code claviger serve} uses. */
    public static final LdlmConfig DEFAULT = new LdlmConfig(
            false,
            false,
            Duration.ofMinutes(10),
            Duration.ofMinutes(10),
            Duration.ofSeconds(30),
            Duration.ofSeconds(10));

    /**
     * Checks the durations.
     *
     * @throws IllegalArgumentException if one is too short
     */
    public LdlmConfig {
        atLeast(SECOND, leaseAfterRestart, "the lock timeout after a restart");
        atLeast(SECOND, restSessionIdle, "the idle timeout of a REST session");
        atLeast(SECOND, keepAliveEvery, "the keepalive interval");
        atLeast(MILLISECOND, keepAliveWithin, "the keepalive timeout");
    }

    /** Returns the same settings, but with this value of {@link #keepOnDisconnect()}. */
    public LdlmConfig withKeepOnDisconnect(boolean keep) {
        return new LdlmConfig(keep, keepOnRestart, leaseAfterRestart, restSessionIdle, keepAliveEvery, keepAliveWithin);
    }

    /** Returns the same settings with another idle time of REST sessions. */
    public LdlmConfig withRestSessionIdle(Duration idle) {
        return new LdlmConfig(
                keepOnDisconnect, keepOnRestart, leaseAfterRestart, idle, keepAliveEvery, keepAliveWithin);
    }

    /** Returns the same settings with other values of {@link #keepAliveEvery()} and {@link #keepAliveWithin()}. */
    public LdlmConfig withKeepAlive(Duration every, Duration within) {
        return new LdlmConfig(keepOnDisconnect, keepOnRestart, leaseAfterRestart, restSessionIdle, every, within);
    }

    private static void atLeast(Duration shortest, Duration actual, String what) {
        if (actual.compareTo(shortest) < 0) {
            throw new IllegalArgumentException(what + " must be at least " + shortest + ": " + actual);
        }
    }
}
