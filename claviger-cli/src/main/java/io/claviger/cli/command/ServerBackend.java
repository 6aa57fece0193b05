package io.claviger.cli.command;

import io.claviger.LockClient;
import io.claviger.cli.options.BadOptionException;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A Claviger server, or the nodes of a cluster. */
public final class ServerBackend extends Backend {
    private @Nullable RemoteConfig parsed;

    ServerBackend(String typed, String url) {
        super(typed, url);
    }

    @Override
    public boolean hasSessions() {
        return true;
    }

    @Override
    LockClient open(ConnectionSettings connection, Consumer<String> refusals) {
        RemoteConfig config = config(connection).toBuilder().onRefusal(refusals).build();
        try {
            return config.connect();
        } catch (IllegalArgumentException e) {
            throw new BadOptionException(String.valueOf(e.getMessage()));
        }
    }

    @Override
    public RemoteAdmin openAdmin(ConnectionSettings connection) {
        RemoteConfig config = config(connection);
        try {
            return config.connectAdmin();
        } catch (IllegalArgumentException e) {
            throw new BadOptionException(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Returns the configuration of a client, from the URL and the options.
     *
     * @throws BadOptionException if an option is wrong
     */
    public RemoteConfig config(ConnectionSettings connection) {
        ConnectionOptions options = connection.options();
        RemoteConfig config = parsed();
        RemoteConfig.Builder builder = config.toBuilder().program(connection.program());
        options.label.ifPresent(builder::label);
        if (options.isTls()) {
            builder.tls(tls(options, config.tls()));
        } else if (options.tls.isPresent()) {
            builder.passwordWithoutTls(true);
        }
        options.secret()
                .ifPresent(secret -> options.passwordFile.ifPresentOrElse(
                        file -> builder.password(secret, file), () -> builder.password(secret)));
        try {
            builder.sessionTtl(connection.sessionTtlOr(config.sessionTtl()));
            options.connectTimeout.ifPresent(builder::connectTimeout);
        } catch (IllegalArgumentException e) {
            throw new BadOptionException(String.valueOf(e.getMessage()));
        }
        return builder.build();
    }

    private synchronized RemoteConfig parsed() {
        if (parsed == null) {
            try {
                parsed = RemoteConfig.parse(url());
            } catch (IllegalArgumentException e) {
                if (url().matches("(?s)claviger://[^?]*@.*")) {
                    // The parser's message would quote the password.
                    throw badUrl("has a user before the host. Remove it, and pass a password with --password-file");
                }
                throw badUrl("is not a valid URL: " + e.getMessage());
            }
        }
        return parsed;
    }

    private static RemoteConfig.TlsFiles tls(ConnectionOptions options, Optional<RemoteConfig.TlsFiles> tlsInUrl) {
        return new RemoteConfig.TlsFiles(
                ConnectionOptions.readable("--tls-ca", options.tlsCa)
                        .or(() -> tlsInUrl.flatMap(RemoteConfig.TlsFiles::ca)),
                ConnectionOptions.readable("--tls-cert", options.tlsCert)
                        .or(() -> tlsInUrl.flatMap(RemoteConfig.TlsFiles::certificate)),
                ConnectionOptions.readable("--tls-key", options.tlsKey)
                        .or(() -> tlsInUrl.flatMap(RemoteConfig.TlsFiles::key)));
    }
}
