package io.claviger.cli.command;

import io.claviger.LockClient;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.Urls;
import io.claviger.client.RemoteAdmin;
import io.claviger.internal.StrayCharacters;
import io.claviger.spi.Validity;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * How a command reaches its locks, and how long they may outlive it.
 *
 * @param program the name of this command; other users see it as the holder of the lock
 * @param sessionTtl zero = the session is bound to the connection; empty = a default, see {@link #defaultSessionTtl}
 * @param lease the lease of the locks; empty = the default of the server or the table
 * @param grace the time that a command under the lock gets to end; empty for commands that hold no lock
 */
public record Connection(
        ConnectionOptions options,
        String program,
        Optional<Duration> sessionTtl,
        Optional<Duration> lease,
        Optional<Duration> grace) {
    static final String DEFAULT_URL = "claviger://localhost:7654";

    /** Matches the URL of a server without its scheme, such as {@code lock1:7654}. A table's name may be a number. */
    private static final Pattern HOST_ONLY =
            Pattern.compile("(?s)(?!dynamodb:)([^:/?,\\[\\]]+|\\[[^/\\]]+\\])(:[0-9]+)?/?[\\h\\v\"']*([,?].*)?");

    /** The lower limit of {@link #defaultSessionTtl}. */
    private static final Duration SHORTEST_TTL = Duration.ofSeconds(30);

    /** The part of {@link #defaultSessionTtl} that does not depend on the grace. It is enough for a stall of 10 s. */
    private static final Duration TTL_WITHOUT_GRACE = Duration.ofSeconds(20);

    /** @throws BadOptionException if two options contradict each other */
    public Connection {
        options.check();
    }

    /** Opens clients. Tests use their own implementation. */
    public interface Opener {
        /**
         * Opens a client. <b>Blocks</b> until the client is connected.
         *
         * @throws BadOptionException if an option is wrong
         * @throws io.claviger.ClavigerException if the server cannot be reached, or refuses the client
         */
        LockClient open(Connection connection);

        /** Opens a client that tells {@code refusals} why a server refuses to continue its session. */
        default LockClient open(Connection connection, Consumer<String> refusals) {
            return open(connection);
        }

        /** Opens a client for a command that only reads. It also works while a database pauses after a failover. */
        default LockClient openReader(Connection connection) {
            return open(connection);
        }

        /**
         * Asks a server or a database for the state of a lock. <b>Blocks</b> until the server answers.
         *
         * @return empty if the lock is free, or if the locks are in a table
         * @throws io.claviger.ClavigerException if the server does not answer, or refuses the request
         */
        default Optional<RemoteAdmin.Report> look(Connection connection, String name) {
            return Optional.empty();
        }
    }

    /** Returns the connection of a command that holds no locks. */
    public static Connection of(ConnectionOptions options, String program) {
        return new Connection(options, program, Optional.empty(), Optional.empty(), Optional.empty());
    }

    /** Returns the complete URL. The user may have left out its scheme. */
    public String url() {
        if (options.url.startsWith(DynamoOpener.SCHEME)) {
            // The table's reader refuses stray characters in the name of a partition.
            return options.url;
        }
        String url = StrayCharacters.remove(options.url);
        return HOST_ONLY.matcher(url).matches() && !Urls.isDatabase(url) ? "claviger://" + url : url;
    }

    /** Returns whether the locks are in a DynamoDB table. */
    public boolean isTable() {
        return url().startsWith(DynamoOpener.SCHEME);
    }

    /** Returns whether the locks are in a PostgreSQL database. */
    public boolean isDatabase() {
        return Urls.isDatabase(options.url);
    }

    /**
     * Returns the URL with which the commands of a job reach the same database with the same {@code --password-file}. The
     * name of the file is a part of the URL, so that a command with another URL does not send this password.
     *
     * @return empty unless the locks are in a database, and the password is in a file that can be read again
     */
    public Optional<String> urlWithPasswordFile() {
        try {
            Optional<Path> file = options.passwordFile.filter(path -> isDatabase() && Files.isRegularFile(path));
            if (file.isEmpty()) {
                return Optional.empty();
            }
            String name = URLEncoder.encode(file.get().toRealPath().toString(), StandardCharsets.UTF_8);
            return Optional.of(Urls.withOption(
                    Urls.withoutPassword(url()),
                    "password-file",
                    name.replace("+", "%20").replace("%2F", "/")));
        } catch (IOException deleted) {
            return Optional.empty();
        }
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

    /**
     * Returns the default time to live of a session that holds locks; empty for commands that hold none.
     *
     * <p>A session should survive a stall of 10 s of the server or the host. In the worst case, the stall begins just
     * before a heartbeat. Heartbeats are a third of the time to live apart. After the stall, there must be time for the
     * heartbeat and for the grace.
     */
    Optional<Duration> defaultSessionTtl() {
        return grace.map(time -> TTL_WITHOUT_GRACE.plus(time).plus(time))
                .map(ttl -> ttl.compareTo(SHORTEST_TTL) < 0 ? SHORTEST_TTL : ttl);
    }

    /** Returns whether a session of this length leaves a command the time to end. Zero stands for no limit. */
    public static boolean isEnoughSession(Duration ttl, Duration grace) {
        return ttl.isZero() || ttl.compareTo(grace.plus(grace)) >= 0;
    }

    /** Returns whether a lease of this length leaves a command time to run before it must be told to stop. */
    public static boolean isEnoughLease(Duration lease, Duration grace) {
        return lease.minusNanos(Validity.marginNanos(lease.toNanos())).compareTo(grace) > 0;
    }
}
