package io.claviger.client;

import io.claviger.ServerAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * The settings of a client that do not depend on its {@link Connector}. The public configuration checks them.
 *
 * @param label evaluated whenever a session or an administrator's connection opens
 */
record ClientSettings(
        List<ServerAddress> servers,
        ReloadablePassword credential,
        Duration sessionTtl,
        Duration connectTimeout,
        Supplier<String> label,
        Executor executor,
        boolean lazy,
        boolean failFast,
        boolean eagerSend) {
    /** A server that accepted the connection may take this many connect timeouts for its first response. */
    static final int FIRST_RESPONSE_FACTOR = 3;

    /** How long one of several servers may take to respond to a ping, unless it was silent before: 1 s. */
    static final long PING_TIMEOUT_NANOS = 1_000_000_000L;

    private static final long MIN_ATTEMPT_NANOS = 1_000_000_000L;

    /** Returns the password for the next connection; empty = none. */
    String password() {
        return credential.password();
    }

    /** Returns the timeout of one attempt to connect: a server's share of the connect timeout, but at least 1 s. */
    long attemptNanos() {
        return Math.max(MIN_ATTEMPT_NANOS, connectTimeout.toNanos() / servers.size());
    }

    /** Does not show the password. */
    @Override
    public String toString() {
        return "ClientSettings" + servers;
    }
}
