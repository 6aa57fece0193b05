package io.claviger.cli.command;

import io.claviger.LockClient;
import io.claviger.ServerAddress;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.Urls;
import io.claviger.cli.output.QuietLogs;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import io.claviger.internal.Durations;
import io.claviger.internal.Passwords;
import io.claviger.internal.Reasons;
import io.claviger.internal.UrlFailure;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Consumer;

/** Opens the clients for the URLs of servers, databases and DynamoDB tables. */
public final class ClientOpener implements Connection.Opener {
    private static final String REMOTE = "claviger:";
    private static final String SOCKET = "claviger+unix:";
    private static final String LOCAL = "local:";
    private static final String DATABASE = "postgresql://USER@HOST/DATABASE";

    private static final Duration LONGEST_SESSION = Duration.ofMinutes(10);
    private static final int MAX_PASSWORD_FILE = 64 * 1024;

    @Override
    public LockClient open(Connection connection) {
        return open(connection, reason -> {});
    }

    @Override
    public LockClient openReader(Connection connection) {
        return connection.isDatabase() ? DatabaseOpener.openReader(connection) : open(connection);
    }

    @Override
    public LockClient open(Connection connection, Consumer<String> refusals) {
        String url = connection.url();
        if (url.startsWith(LOCAL)) {
            throw badUrl(connection, "is within this process, where no other program sees the lock");
        }
        if (connection.isTable()) {
            QuietLogs.installForTables();
            return DynamoOpener.open(connection);
        }
        if (connection.isDatabase()) {
            return DatabaseOpener.open(connection);
        }
        if (!isServer(url)) {
            try {
                return LockClient.connect(url);
            } catch (IllegalArgumentException e) {
                throw Reasons.has(e, UrlFailure.UNKNOWN_SCHEME)
                        ? notAServer(
                                connection, ", claviger+unix:/PATH for a socket, " + DATABASE + ", or dynamodb:TABLE")
                        : badUrl(connection, "is not a valid URL: " + e.getMessage());
            }
        }
        return config(connection).toBuilder().onRefusal(refusals).build().connect();
    }

    @Override
    public Optional<RemoteAdmin.Report> look(Connection connection, String name) {
        if (!isServer(connection.url()) && !connection.isDatabase()) {
            return Optional.empty();
        }
        try (RemoteAdmin admin = openAdmin(connection)) {
            return admin.lock(name);
        }
    }

    private static boolean isServer(String url) {
        return url.startsWith(REMOTE) || url.startsWith(SOCKET);
    }

    private static BadOptionException notAServer(Connection connection, String otherForms) {
        String url = connection.url();
        String http = url.startsWith("http://") || url.startsWith("https://")
                ? ". Commands do not use the HTTP port of the console"
                : "";
        return badUrl(
                connection,
                "is not a server" + http + ". Write HOST:PORT (by default the port is " + ServerAddress.DEFAULT_PORT
                        + ")" + otherForms);
    }

    public static BadOptionException badUrl(Connection connection, String problem) {
        String url = connection.options().url;
        String shown = connection.isDatabase() ? DatabaseOpener.name(connection) : Urls.masked(url);
        return new BadOptionException("--url", "'" + shown + "' " + problem.replace(url, shown));
    }

    /**
     * Connects an administration client to a server or a database. <b>Blocks</b> until it answers.
     *
     * @throws BadOptionException if an option is wrong
     * @throws io.claviger.ClavigerException if the server cannot be reached, or refuses the client
     */
    public static RemoteAdmin openAdmin(Connection connection) {
        if (connection.isTable()) {
            throw badUrl(connection, "is a DynamoDB table, but " + connection.program() + " needs a server");
        }
        if (connection.isDatabase()) {
            return DatabaseOpener.openAdmin(connection);
        }
        if (!isServer(connection.url())) {
            throw notAServer(connection, ", claviger+unix:/PATH for a socket, or " + DATABASE);
        }
        RemoteConfig config = config(connection);
        try {
            return config.connectAdmin();
        } catch (IllegalArgumentException e) {
            throw new BadOptionException(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Returns the configuration of a client for a server.
     *
     * @throws BadOptionException if an option is wrong
     */
    public static RemoteConfig config(Connection connection) {
        ConnectionOptions options = connection.options();
        RemoteConfig config;
        try {
            config = RemoteConfig.parse(connection.url());
        } catch (IllegalArgumentException e) {
            if (connection.url().matches("(?s)claviger://[^?]*@.*")) {
                // The parser's message would quote the password.
                throw badUrl(
                        connection, "has a user before the host. Remove it, and pass a password with --password-file");
            }
            throw badUrl(connection, "is not a valid URL: " + e.getMessage());
        }
        RemoteConfig.Builder builder = config.toBuilder().program(connection.program());
        options.label.ifPresent(builder::label);
        if (options.isTls()) {
            builder.tls(tls(options, config.tls()));
        }
        options.secret()
                .ifPresent(secret -> options.passwordFile.ifPresentOrElse(
                        file -> builder.password(secret, file), () -> builder.password(secret)));
        try {
            builder.sessionTtl(sessionTtl(connection, config.sessionTtl()));
            options.connectTimeout.ifPresent(builder::connectTimeout);
        } catch (IllegalArgumentException e) {
            throw new BadOptionException(String.valueOf(e.getMessage()));
        }
        return builder.build();
    }

    /** Returns the time to live of the session: that of the option, that of the URL, or a default that fits the grace. */
    static Duration sessionTtl(Connection connection, Duration ofUrl) {
        if (connection.sessionTtl().isPresent()) {
            return connection.sessionTtl().get();
        }
        Duration ttl = ofUrl;
        if (ttl.equals(RemoteConfig.DEFAULT_SESSION_TTL)) {
            ttl = connection.defaultSessionTtl().orElse(ttl);
            ttl = ttl.compareTo(LONGEST_SESSION) < 0 ? ttl : LONGEST_SESSION;
        }
        Duration grace = connection.grace().orElse(Duration.ZERO);
        if (!Connection.isEnoughSession(ttl, grace)) {
            throw new BadOptionException(
                    "--grace",
                    Durations.format(grace) + " is more than half of the session's time to live, "
                            + Durations.format(ttl) + GraceRules.SESSION);
        }
        return ttl;
    }

    private static RemoteConfig.TlsFiles tls(ConnectionOptions options, Optional<RemoteConfig.TlsFiles> ofUrl) {
        return new RemoteConfig.TlsFiles(
                readable("--tls-ca", options.tlsCa).or(() -> ofUrl.flatMap(RemoteConfig.TlsFiles::ca)),
                readable("--tls-cert", options.tlsCert).or(() -> ofUrl.flatMap(RemoteConfig.TlsFiles::certificate)),
                readable("--tls-key", options.tlsKey).or(() -> ofUrl.flatMap(RemoteConfig.TlsFiles::key)));
    }

    private static Optional<Path> readable(String option, Optional<Path> file) {
        file.ifPresent(path -> {
            if (!Files.isReadable(path) || Files.isDirectory(path)) {
                throw new BadOptionException(
                        option,
                        "'" + path + "' "
                                + (Files.exists(path)
                                        ? "cannot be read. Let this user read it"
                                        : "does not exist. Copy it to this host, or correct its name"));
            }
        });
        return file;
    }

    static String password(String text) {
        try {
            return Passwords.parse(text);
        } catch (IllegalArgumentException e) {
            throw new BadOptionException("--password", "is invalid: " + e.getMessage());
        }
    }

    static String passwordOfFile(Path file) {
        String option = "--password-file";
        readable(option, Optional.of(file));
        try (InputStream in = Files.newInputStream(file)) {
            // One read is enough for a file. A pipe or a terminal may stay open after its first line.
            byte[] bytes = new byte[MAX_PASSWORD_FILE];
            return Passwords.ofClientFile(Arrays.copyOf(bytes, Math.max(0, in.read(bytes))));
        } catch (IOException e) {
            throw new BadOptionException(option, "'" + file + "' cannot be read: " + e.getMessage());
        } catch (IllegalArgumentException e) {
            throw new BadOptionException(option, "'" + file + "': " + e.getMessage());
        }
    }
}
