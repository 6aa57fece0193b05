package io.claviger.cli.command;

import io.claviger.ClavigerException;
import io.claviger.LockClient;
import io.claviger.cli.output.LibraryLogSilencer;
import io.claviger.client.RemoteAdmin;
import io.claviger.internal.failure.ConnectDetails;
import io.claviger.internal.failure.ConnectFailure;
import io.claviger.postgresql.PostgresConfig;
import java.io.File;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A PostgreSQL database. */
public final class PostgresBackend extends DatabaseBackend {
    /** The system property that names the driver's {@code .pgpass}. */
    private static final String PGPASS = "org.postgresql.pgpassfile";

    private @Nullable PostgresConfig parsed;

    PostgresBackend(String typed, String url) {
        super(typed, url);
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
                throw malformed(String.valueOf(e.getMessage()));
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
        applyOptions(
                connection,
                config.sessionTtl(),
                builder::label,
                builder::password,
                builder::passwordFile,
                builder::connectTimeout,
                builder::sessionTtl);
        return builder.build();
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
