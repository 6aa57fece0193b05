package io.claviger.cli.command;

import io.claviger.LockClient;
import io.claviger.cli.options.BadOptionException;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import io.claviger.internal.text.Durations;
import io.claviger.spi.Validity;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The settings with which a command connects to its backend, and how long its locks may outlive the command.
 *
 * @param program the name of this command; other users see it as the holder of the lock
 * @param sessionTtl zero = the session is bound to the connection; empty = a default, see {@link #defaultSessionTtl}
 * @param lease the lease of the locks; empty = the default of the server or the table
 * @param grace the time that a command under the lock gets to end; empty for commands that hold no lock
 */
public record ConnectionSettings(
        ConnectionOptions options,
        String program,
        Optional<Duration> sessionTtl,
        Optional<Duration> lease,
        Optional<Duration> grace) {
    static final String DEFAULT_URL = "claviger://localhost:7654";

    private static final Duration MAX_SESSION_TTL = Duration.ofMinutes(10);

    /** The lower limit of {@link #defaultSessionTtl}. */
    private static final Duration MIN_TTL = Duration.ofSeconds(30);

    /** The part of {@link #defaultSessionTtl} that does not depend on the grace. It is enough for a stall of 10 s. */
    private static final Duration TTL_WITHOUT_GRACE = Duration.ofSeconds(20);

    /** @throws BadOptionException if two options contradict each other */
    public ConnectionSettings {
        options.check();
    }

    /** Opens clients. Tests use their own implementation. */
    public interface ClientFactory {
        /**
         * Opens a client. <b>Blocks</b> until the client is connected.
         *
         * @throws BadOptionException if an option is wrong
         * @throws io.claviger.ClavigerException if the server cannot be reached, or refuses the client
         */
        LockClient open(ConnectionSettings connection);

        /** Opens a client that reports to {@code refusals} why a server refuses to continue its session. */
        default LockClient open(ConnectionSettings connection, Consumer<String> refusals) {
            return open(connection);
        }

        /** Opens a client for a command that only reads. It also works while a database pauses after a failover. */
        default LockClient openReader(ConnectionSettings connection) {
            return open(connection);
        }

        /**
         * Queries a server or a database for the state of a lock. <b>Blocks</b> until the server responds.
         *
         * @return empty if the lock is free, or if the locks are in a table
         * @throws io.claviger.ClavigerException if the server does not respond, or refuses the request
         */
        default Optional<RemoteAdmin.Report> inspectLock(ConnectionSettings connection, String name) {
            return Optional.empty();
        }
    }

    /** Returns the connection of a command that holds no locks. */
    public static ConnectionSettings of(ConnectionOptions options, String program) {
        return new ConnectionSettings(options, program, Optional.empty(), Optional.empty(), Optional.empty());
    }

    /** Returns the backend that {@code --url} names. */
    public Backend backend() {
        return options.backend();
    }

    /** Returns whether a host name or address belongs to this host. <b>Blocks</b> while the name is resolved. */
    public static boolean isThisHost(String host) {
        try {
            InetAddress address = InetAddress.getByName(host);
            return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
        } catch (IOException unknown) {
            return false;
        }
    }

    /** Returns the time to live of the session: that of the option, that of the URL, or a default that fits the grace. */
    Duration sessionTtlOr(Duration ttlInUrl) {
        if (sessionTtl.isPresent()) {
            return sessionTtl.get();
        }
        Duration ttl = ttlInUrl;
        if (ttl.equals(RemoteConfig.DEFAULT_SESSION_TTL)) {
            ttl = defaultSessionTtl().orElse(ttl);
            ttl = ttl.compareTo(MAX_SESSION_TTL) < 0 ? ttl : MAX_SESSION_TTL;
        }
        Duration toEnd = grace.orElse(Duration.ZERO);
        if (!isEnoughSession(ttl, toEnd)) {
            throw new BadOptionException(
                    "--grace",
                    Durations.format(toEnd) + " is more than half of the session's time to live, "
                            + Durations.format(ttl) + GraceErrorMessages.SESSION);
        }
        return ttl;
    }

    /**
     * Returns the default time to live of a session that holds locks; empty for commands that hold none.
     *
     * <p>A session should survive a stall of 10 s of the server or the host. In the worst case, the stall begins just
     * before a heartbeat. Heartbeats are a third of the time to live apart. After the stall, there must be time for the
     * heartbeat and for the grace.
     */
    private Optional<Duration> defaultSessionTtl() {
        return grace.map(time -> TTL_WITHOUT_GRACE.plus(time).plus(time))
                .map(ttl -> ttl.compareTo(MIN_TTL) < 0 ? MIN_TTL : ttl);
    }

    /** Returns whether a session of this length leaves a command the time to end. Zero stands for no limit. */
    public static boolean isEnoughSession(Duration ttl, Duration grace) {
        return ttl.isZero() || ttl.compareTo(grace.plus(grace)) >= 0;
    }

    /** Returns whether a lease of this length leaves a command time to run before it must be signalled to stop. */
    public static boolean isEnoughLease(Duration lease, Duration grace) {
        return lease.minusNanos(Validity.marginNanos(lease.toNanos())).compareTo(grace) > 0;
    }
}
