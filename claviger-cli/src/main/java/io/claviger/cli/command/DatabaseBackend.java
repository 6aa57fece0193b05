package io.claviger.cli.command;

import io.claviger.ClavigerException;
import io.claviger.LockClient;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.ConnectionUrls;
import io.claviger.cli.output.LibraryLogSilencer;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import io.claviger.internal.ConnectDetails;
import io.claviger.internal.ConnectFailure;
import io.claviger.internal.Durations;
import io.claviger.postgresql.PostgresConfig;
import java.io.File;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A PostgreSQL database. */
public final class DatabaseBackend extends Backend {
    /** The default pause of a database after a failover. A longer session lengthens the pause for all clients. */
    private static final Duration DEFAULT_PAUSE = Duration.ofSeconds(30);

    /** The system property that names the driver's {@code .pgpass}. */
    private static final String PGPASS = "org.postgresql.pgpassfile";

    private static final String FOR_SERVERS = "is only for a Claviger server. For a database, add to the URL: ";

    private @Nullable PostgresConfig parsed;

    DatabaseBackend(String typed, String url) {
        super(typed, url);
    }

    @Override
    public boolean hasSessions() {
        return true;
    }

    @Override
    LockClient open(ConnectionSettings connection, Consumer<String> refusals) {
        return config(connection).connect();
    }

    @Override
    LockClient openReader(ConnectionSettings connection) {
        return config(connection).connectReader();
    }

    @Override
    public RemoteAdmin openAdmin(ConnectionSettings connection) {
        return config(connection).connectAdmin();
    }

    @Override
    public String describe() {
        return parsed().toString();
    }

    /** Returns the name of Claviger's schema in the database. */
    public String schema() {
        return parsed().schema();
    }

    /** Keeps the query, which selects the user and the schema. */
    @Override
    String printedUrl() {
        return ConnectionUrls.withoutPassword(url());
    }

    /**
     * Names the file in the URL, so that a command with another URL does not send this password. A pipe is left out,
     * because it cannot be read again.
     */
    @Override
    public Optional<String> urlWithPasswordFile(ConnectionOptions options) {
        try {
            Optional<Path> file = options.passwordFile.filter(Files::isRegularFile);
            if (file.isEmpty()) {
                return Optional.empty();
            }
            String name = URLEncoder.encode(file.get().toRealPath().toString(), StandardCharsets.UTF_8);
            return Optional.of(ConnectionUrls.withOption(
                    ConnectionUrls.withoutPassword(url()),
                    "password-file",
                    name.replace("+", "%20").replace("%2F", "/")));
        } catch (IOException deleted) {
            return Optional.empty();
        }
    }

    @Override
    public Optional<String> pause(ConnectionSettings connection) {
        try {
            // Only the attempt to open a session shows the pause.
            config(connection).connect().close();
            return Optional.empty();
        } catch (ClavigerException failed) {

            return ConnectFailure.of(failed) == ConnectFailure.PAUSED
                    ? Optional.of(ConnectDetails.of(failed).pause())
                    : Optional.empty();
        }
    }

    private synchronized PostgresConfig parsed() {
        if (parsed == null) {
            LibraryLogSilencer.install();
            try {
                parsed = PostgresConfig.of(url());
            } catch (IllegalArgumentException e) {
                // Any part of a malformed URL may be the password, so the message does not quote it.
                throw new BadOptionException("--url", "cannot be used: " + e.getMessage());
            }
        }
        return parsed;
    }

    private PostgresConfig config(ConnectionSettings connection) {
        ConnectionOptions options = connection.options();
        refuse("--tls-cert", options.tlsCert.isPresent(), "sslcert=FILE&sslkey=FILE");
        refuse("--tls-ca", options.tlsCa.isPresent(), "sslmode=verify-full&sslrootcert=FILE");
        refuse("--tls", options.tls.isPresent(), options.isTls() ? "sslrootcert=system" : "sslmode=disable");
        PostgresConfig config = parsed();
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
    private static Duration sessionTtl(ConnectionSettings connection, PostgresConfig config) {
        boolean isDefault =
                connection.sessionTtl().isEmpty() && config.sessionTtl().equals(RemoteConfig.DEFAULT_SESSION_TTL);
        boolean fits = connection
                .grace()
                .filter(grace -> ConnectionSettings.isEnoughSession(DEFAULT_PAUSE, grace))
                .isPresent();
        return isDefault && fits ? DEFAULT_PAUSE : connection.sessionTtlOr(config.sessionTtl());
    }

    /** The driver searches in the home directory of the account, but psql in {@code $HOME}. */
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
