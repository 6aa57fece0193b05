package io.claviger.cli.command;

import io.claviger.ClavigerException;
import io.claviger.LockClient;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.output.QuietLogs;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import io.claviger.internal.ConnectFailure;
import io.claviger.internal.Durations;
import io.claviger.postgresql.PostgresConfig;
import java.io.File;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;

/** Opens clients of PostgreSQL databases. This class is separate so that commands for servers do not load the driver. */
public final class DatabaseOpener {
    /** The default pause of a database after a failover. A longer session lengthens the pause for all clients. */
    private static final Duration DEFAULT_PAUSE = Duration.ofSeconds(30);

    /** The system property that names the driver's {@code .pgpass}. */
    private static final String PGPASS = "org.postgresql.pgpassfile";

    private static final String FOR_SERVERS = "is only for a Claviger server. For a database, add to the URL: ";

    private DatabaseOpener() {}

    /**
     * Opens a client. <b>Blocks</b> until its session is open.
     *
     * @throws BadOptionException if an option is wrong, or is valid for servers only
     * @throws ClavigerException if the database cannot be reached or used
     */
    static LockClient open(Connection connection) {
        return config(connection).connect();
    }

    /** Opens a client that only reads. Blocks and fails like {@link #open}, but not because of a pause. */
    static LockClient openReader(Connection connection) {
        return config(connection).connectReader();
    }

    /** Opens an administrator's connection. Blocks and fails like {@link #open}. */
    static RemoteAdmin openAdmin(Connection connection) {
        return config(connection).connectAdmin();
    }

    /** Names the database for people, without its password. */
    public static String name(Connection connection) {
        return parse(connection).toString();
    }

    /** Returns the name of Claviger's schema in the database. */
    public static String schema(Connection connection) {
        return parse(connection).schema();
    }

    /**
     * Describes the pause after a failover; empty if the database grants locks. <b>Blocks</b>: only the attempt to open a
     * session shows the pause, and it lasts for the connect timeout.
     */
    public static Optional<String> pause(Connection connection) {
        try {
            open(connection).close();
            return Optional.empty();
        } catch (ClavigerException failed) {
            // The caller has reached the database, and has its name.
            String start = "^.*?" + Pattern.quote(name(connection) + ": ");
            return ConnectFailure.of(failed) == ConnectFailure.PAUSED
                    ? Optional.of(String.valueOf(failed.getMessage()).replaceFirst(start, ""))
                    : Optional.empty();
        }
    }

    private static PostgresConfig parse(Connection connection) {
        QuietLogs.install();
        try {
            return PostgresConfig.of(connection.url());
        } catch (IllegalArgumentException e) {
            // Any part of a malformed URL may be the password, so the message does not quote it.
            throw new BadOptionException("--url", "cannot be used: " + e.getMessage());
        }
    }

    private static PostgresConfig config(Connection connection) {
        ConnectionOptions options = connection.options();
        refuse("--tls-cert", options.tlsCert.isPresent(), "sslcert=FILE&sslkey=FILE");
        refuse("--tls-ca", options.tlsCa.isPresent(), "sslmode=verify-full&sslrootcert=FILE");
        refuse("--tls", options.tls.isPresent(), options.isTls() ? "sslrootcert=system" : "sslmode=disable");
        PostgresConfig config = parse(connection);
        findPgpassLikePsql();
        // A command must report a database that it cannot reach.
        PostgresConfig.Builder builder =
                config.toBuilder().program(connection.program()).lazy(false);
        options.label.ifPresent(builder::label);
        options.secret().ifPresent(builder::password);
        try {
            // A pipe can be read only once.
            options.passwordFile.filter(Files::isRegularFile).ifPresent(builder::passwordFile);
        } catch (IllegalArgumentException e) {
            throw new BadOptionException("--password-file", "cannot be used: " + e.getMessage());
        }
        try {
            options.connectTimeout.ifPresent(builder::connectTimeout);
        } catch (IllegalArgumentException e) {
            throw new BadOptionException("--connect-timeout", "is invalid: " + e.getMessage());
        }
        Duration ttl = sessionTtl(connection, config);
        try {
            builder.sessionTtl(ttl);
        } catch (IllegalArgumentException e) {
            throw new BadOptionException(
                    "--session-ttl",
                    ttl.isZero()
                            ? "0 is only for a Claviger server: " + e.getMessage()
                            : Durations.format(ttl) + " is out of range. Use 1s to 10m");
        }
        return builder.build();
    }

    private static void refuse(String option, boolean given, String instead) {
        if (given) {
            throw new BadOptionException(option, FOR_SERVERS + instead);
        }
    }

    /** Returns the time to live of the session. The default stays within the default pause if the grace allows it. */
    private static Duration sessionTtl(Connection connection, PostgresConfig config) {
        boolean isDefault =
                connection.sessionTtl().isEmpty() && config.sessionTtl().equals(RemoteConfig.DEFAULT_SESSION_TTL);
        boolean fits = connection
                .grace()
                .filter(grace -> Connection.isEnoughSession(DEFAULT_PAUSE, grace))
                .isPresent();
        return isDefault && fits ? DEFAULT_PAUSE : ClientOpener.sessionTtl(connection, config.sessionTtl());
    }

    /** The driver looks in the home directory of the account, but psql in {@code $HOME}. */
    private static void findPgpassLikePsql() {
        String home = System.getenv("HOME");
        if (home != null && System.getenv("PGPASSFILE") == null && System.getProperty(PGPASS) == null) {
            String file = home + "/.pgpass";
            if (new File(file).isFile()) {
                System.setProperty(PGPASS, file);
            }
        }
    }
}
