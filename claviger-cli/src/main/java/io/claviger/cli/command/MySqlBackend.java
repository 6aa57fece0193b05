package io.claviger.cli.command;

import io.claviger.ClavigerException;
import io.claviger.LockClient;
import io.claviger.cli.output.LibraryLogSilencer;
import io.claviger.client.RemoteAdmin;
import io.claviger.internal.text.Durations;
import io.claviger.mysql.MySqlConfig;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A MySQL or MariaDB database. The commands reach both with MariaDB's driver. */
public final class MySqlBackend extends DatabaseBackend {
    private @Nullable MySqlConfig parsed;

    private MySqlBackend(String typed, String url) {
        super(typed, url);
    }

    /** Returns the supertype. With a constructor, the JVM would load this class to verify the caller, whatever the URL is. */
    static Backend create(String typed, String url) {
        return new MySqlBackend(typed, url);
    }

    @Override
    LockClient open(ConnectionSettings connection, Consumer<String> refusals) {
        return config(connection).connect();
    }

    @Override
    public RemoteAdmin openAdmin(ConnectionSettings connection) {
        return config(connection).connectAdmin();
    }

    @Override
    public String describe() {
        return parsed().toString();
    }

    /** Returns the first host of the URL. */
    public String host() {
        return describe().replaceFirst("(?s).*?//(?:[^/]*@)?(\\[[^\\]]*\\]|[^:/,]*).*", "$1");
    }

    @Override
    public Optional<String> pause(ConnectionSettings connection) {
        try {
            return Optional.of(config(connection).remainingPause())
                    .filter(left -> !left.isZero())
                    .map(left -> "the locks pause after a failover or a restore, for another " + Durations.format(left)
                            + ", so that earlier holders can stop");
        } catch (ClavigerException unknown) {
            return Optional.empty();
        }
    }

    @Override
    public boolean connectsDuringPause() {
        return true;
    }

    private synchronized MySqlConfig parsed() {

        if (parsed == null) {
            LibraryLogSilencer.install();
            try {
                parsed = MariaDbDriverLoader.parse(url());
            } catch (IllegalArgumentException e) {
                throw malformed(String.valueOf(e.getMessage()));
            }
        }
        return parsed;
    }

    private MySqlConfig config(ConnectionSettings connection) {
        MySqlConfig config = parsed();
        refuseTlsOptions(connection.options());
        if (!MariaDbDriverLoader.hasDriver()) {
            throw badUrl("needs MariaDB's JDBC driver, but " + MariaDbDriverLoader.JAR + " is missing or unusable."
                    + " Copy the jar of MariaDB Connector/J to that name, or install Claviger again");
        }
        // A command must report a database that it cannot reach.
        MySqlConfig.Builder builder =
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

    private void refuseTlsOptions(ConnectionOptions options) {
        if (url().startsWith("jdbc:mysql:")) {
            String verified = "sslMode=VERIFY_IDENTITY";
            refuse("--tls-cert", options.tlsCert.isPresent(), verified + "&clientCertificateKeyStoreUrl=file:FILE");
            refuse("--tls-ca", options.tlsCa.isPresent(), verified + "&trustCertificateKeyStoreUrl=file:FILE");
            refuse("--tls", options.tls.isPresent(), options.isTls() ? verified : "sslMode=DISABLED");
        }
        boolean isJdbc = url().startsWith("jdbc:");
        String verified = isJdbc ? "sslMode=verify-full" : "ssl-mode=VERIFY_IDENTITY";
        String plain = isJdbc ? "sslMode=disable" : "ssl-mode=DISABLED";
        refuse(
                "--tls-cert",
                options.tlsCert.isPresent(),
                "sslMode=verify-full&keyStore=FILE" + (isJdbc ? "" : ", and begin it with jdbc:mariadb://HOST"));
        refuse("--tls-ca", options.tlsCa.isPresent(), verified + (isJdbc ? "&serverSslCert=FILE" : "&ssl-ca=FILE"));
        refuse("--tls", options.tls.isPresent(), options.isTls() ? verified : plain);
    }
}
