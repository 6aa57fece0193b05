package io.claviger.postgresql;

import io.claviger.LockClient;
import io.claviger.ServerAddress;
import io.claviger.client.ConnectorClientFactory;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import io.claviger.client.internal.jdbc.ConnectionSource;
import io.claviger.internal.failure.RequiredModule;
import io.claviger.internal.text.UrlOptions;
import io.claviger.spi.LockBackend;
import io.claviger.spi.SystemTimeSource;
import io.claviger.spi.TimeSource;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import javax.sql.DataSource;

/**
 * The configuration of a client whose locks and records are in a PostgreSQL database. Immutable. The database needs the
 * {@linkplain PostgresSchema schema}. Example:
 *
 * <pre>{@code
 * LockClient client = PostgresConfig.of(dataSource).connect();
 * LockClient other = PostgresConfig.of("postgresql://app@db/shop").toBuilder().label("billing").build().connect();
 * }</pre>
 *
 * <p>A client keeps two connections until it is closed, or one if it does not {@linkplain Builder#listen listen}. So an exhausted pool
 * cannot delay its heartbeats. It uses them in its own threads, and never joins a transaction of the application.
 */
public final class PostgresConfig {
    private static final String ARTIFACT = "claviger-postgresql";

    private final ConnectionSource source;
    private final RemoteConfig client;
    private final String schema;
    private final Optional<Boolean> listen;

    private PostgresConfig(Builder builder) {
        this.source = builder.source;
        this.client = builder.client.build();
        this.schema = builder.schema;
        this.listen = builder.listen;
    }

    /**
     * Returns the defaults for a data source. Its connections must lead to the primary server. Does not connect.
     *
     * @throws IllegalArgumentException for the wrapper of Micronaut Data, which has connections only inside its transactions
     * @throws IllegalStateException if the JDBC driver is missing
     */
    public static PostgresConfig of(DataSource dataSource) {
        RequiredModule.check(ARTIFACT, PostgresConfig.class, RequiredModule.POSTGRESQL_DRIVER);
        return new Builder(
                        new ConnectionSource.Borrowed(dataSource),
                        RemoteConfig.builder().failFast(true))
                .build();
    }

    /**
     * Reads a URL: {@code postgresql://USER:PASSWORD@HOST:PORT,HOST:PORT/DATABASE?OPTION=VALUE}, the same with {@code postgres:}, or a JDBC
     * URL. Does not connect.
     *
     * <p>Claviger's options are {@code session-ttl}, {@code connect-timeout}, {@code label}, {@code lazy}, {@code schema}, {@code listen}
     * and {@code password-file}. The others are those of the JDBC driver, and libpq's options for TLS. Without a password, the client
     * uses {@code PGPASSWORD}, and then {@code ~/.pgpass}.
     *
     * <p>Unlike libpq, the client takes only the options for TLS from a {@code service}. It reads {@code options},
     * {@code application_name} and {@code connect_timeout} only from the URL, and {@code PGPASSFILE} only from the
     * environment. It ignores {@code target_session_attrs} and the options for keep-alives. Other options of libpq,
     * such as {@code require_auth}, are refused in the URL, and ignored as variables. An encrypted {@code sslkey} in
     * PEM must be PKCS #8.
     *
     * @throws IllegalArgumentException if the URL is malformed, or a service of libpq would choose the database. The message never
     *     contains the password
     * @throws IllegalStateException if the JDBC driver or a module of the JDK is missing. The message has the line to add
     */
    public static PostgresConfig of(String url) {
        return of(url, System.getenv());
    }

    /** Like {@link #of(String)}, with other environment variables than those of this process. */
    public static PostgresConfig of(String url, Map<String, String> environment) {
        RequiredModule.check(
                ARTIFACT,
                PostgresConfig.class,
                RequiredModule.SQL,
                RequiredModule.MANAGEMENT,
                RequiredModule.POSTGRESQL_DRIVER);
        PostgresUrl parsed = PostgresUrl.parse(url, environment);
        Builder builder = new Builder(
                new UrlConnectionSource(parsed, Optional.empty()),
                RemoteConfig.builder().servers(parsed.hosts().subList(0, 1)));
        UrlOptions options = parsed.options();
        options.passwordFile().ifPresent(builder::passwordFile);
        options.duration("session-ttl").ifPresent(builder::sessionTtl);
        options.duration("connect-timeout").ifPresent(builder::connectTimeout);
        options.text("label").ifPresent(builder::label);
        options.flag("lazy").ifPresent(builder::lazy);
        options.exactText("schema").ifPresent(builder::schema);
        options.flag("listen").ifPresent(builder::listen);
        return builder.build();
    }

    /** Returns a builder that starts with these values. */
    public Builder toBuilder() {
        Builder builder = new Builder(source, client.toBuilder());
        builder.schema = schema;
        builder.listen = listen;
        return builder;
    }

    /**
     * Opens a client.
     *
     * <p><b>Blocks</b> until a session is open, at most for the connect timeout. Once the database has accepted the connection, it blocks for
     * up to three times the connect timeout. With {@link Builder#lazy} it does not block.
     *
     * @throws io.claviger.UnavailableException if the database cannot be reached in time, is a standby, or pauses after a failover
     * @throws io.claviger.RejectedException if the password is wrong, the schema or a right is missing, or the database is not PostgreSQL
     */
    public LockClient connect() {
        return LockClient.over(connectBackend());
    }

    /**
     * Opens an administrator's connection. Blocks and fails like {@link #connect()}. A database has no history and no nodes, and
     * {@link RemoteAdmin#unlock} needs rights on the tables.
     */
    public RemoteAdmin connectAdmin() {
        return ConnectorClientFactory.admin(client, PostgresConnector.ofAdmin(settings(false)));
    }

    /**
     * Opens a client that only reads holders and records. It has no session in the database, so it also works during the pause after a
     * failover. Its requests for locks and its writes are rejected. Otherwise it blocks and fails like {@link #connect()}.
     */
    public LockClient connectReader() {
        return LockClient.over(
                connectBackend(SystemTimeSource.INSTANCE, PostgresConnector.ofClient(settings(true), client.lazy())));
    }

    LockBackend connectBackend() {
        return connectBackend(SystemTimeSource.INSTANCE, newConnector(client.lazy()));
    }

    LockBackend connectBackend(TimeSource time, PostgresConnector connector) {
        return ConnectorClientFactory.backend(client, time, connector);
    }

    PostgresConnector newConnector(boolean lazy) {
        return PostgresConnector.ofClient(settings(false), lazy);
    }

    private DatabaseConnection.Settings settings(boolean reads) {
        return new DatabaseConnection.Settings(source, schema, listen, client.connectTimeout(), reads);
    }

    /** Returns the hosts of the URL; empty for a data source. */
    public List<ServerAddress> hosts() {
        return source instanceof UrlConnectionSource direct ? direct.url().hosts() : List.of();
    }

    /** Returns the name of the schema. */
    public String schema() {
        return schema;
    }

    /** Returns how long the session lives without contact. */
    public Duration sessionTtl() {
        return client.sessionTtl();
    }

    /** Returns the timeout for connecting to the database. */
    public Duration connectTimeout() {
        return client.connectTimeout();
    }

    /** Returns the client's label, which people see beside its locks. */
    public String label() {
        return client.label();
    }

    /** Returns whether the client connects in the background. */
    public boolean lazy() {
        return client.lazy();
    }

    /**
     * Returns a readable name of the database, such as {@code postgresql://app@db:5432/shop}. Shows neither the
     * password nor options.
     */
    @Override
    public String toString() {
        return source.toString();
    }

    /** Builds a {@link PostgresConfig}. Not thread-safe. */
    public static final class Builder {
        private final RemoteConfig.Builder client;
        private ConnectionSource source;
        private String schema = PostgresSchema.DEFAULT_NAME;
        private Optional<Boolean> listen = Optional.empty();

        private Builder(ConnectionSource source, RemoteConfig.Builder client) {
            this.source = source;
            this.client = client;
        }

        /**
         * Sets the name of the schema. Default: {@value PostgresSchema#DEFAULT_NAME}.
         *
         * @throws IllegalArgumentException if {@link PostgresSchema#sql(String)} refuses the name
         */
        public Builder schema(String name) {
            var unused = PostgresSchema.identifier(name);
            this.schema = name;
            return this;
        }

        /**
         * Sets whether a second connection listens for grants and revocations. Without it, a waiting client polls every 50 ms, and a holder
         * notices a revocation at its next heartbeat. Default: on, except behind a pooler such as PgBouncer.
         */
        public Builder listen(boolean listens) {
            this.listen = Optional.of(listens);
            return this;
        }

        /**
         * Sets the password. It replaces that of the URL and of the environment.
         *
         * @throws IllegalArgumentException if it is empty, or the connections come from a data source
         */
        public Builder password(String secret) {
            if (secret.isEmpty()) {
                throw new IllegalArgumentException("the password is empty");
            }
            this.source = new UrlConnectionSource(direct("password").url().with("password", secret), Optional.empty());
            return this;
        }

        /**
         * Sets a file with the password. It is read now, and again for each connection, so the password can change under a running client.
         *
         * @throws IllegalArgumentException if the file cannot be read or has no password, or the connections come from a data source
         */
        public Builder passwordFile(Path file) {
            this.source = new UrlConnectionSource(direct("password").url(), Optional.of(file));
            return this;
        }

        /**
         * Sets the role that logs in. It replaces that of the URL and of the environment.
         *
         * @throws IllegalArgumentException if the name is empty or contains U+0000, or the connections come from a data source
         */
        public Builder user(String name) {
            if (name.isEmpty() || name.indexOf('\0') >= 0) {
                throw new IllegalArgumentException("the name of the user is empty, or contains U+0000");
            }
            this.source = direct("user").withUser(name);
            return this;
        }

        private UrlConnectionSource direct(String setting) {
            if (!(source instanceof UrlConnectionSource direct)) {
                throw new IllegalArgumentException("a data source has its own " + setting + ". Set it there");
            }
            return direct;
        }

        /**
         * Sets how long the session lives without contact: 1 s to 10 min. Default: 15 s.
         *
         * @throws IllegalArgumentException for any other value
         */
        public Builder sessionTtl(Duration ttl) {
            if (ttl.compareTo(Duration.ofSeconds(1)) < 0 || ttl.compareTo(Duration.ofMinutes(10)) > 0) {
                throw new IllegalArgumentException(
                        "a session in a database cannot end with its connection. Set its time to live to between 1 s and 10 min");
            }
            client.sessionTtl(ttl);
            return this;
        }

        /** Sets the timeout for connecting, as {@link RemoteConfig.Builder#connectTimeout} does. Default: 5 s. */
        public Builder connectTimeout(Duration timeout) {
            client.connectTimeout(timeout);
            return this;
        }

        /** Sets the client's label, as {@link RemoteConfig.Builder#label} does. */
        public Builder label(String text) {
            client.label(text);
            return this;
        }

        /** Sets the program's name in the default label. Default: the name of its main class. */
        public Builder program(String name) {
            client.program(name);
            return this;
        }

        /** Sets the executor for listeners and dependent stages, as {@link RemoteConfig.Builder#executor} does. */
        public Builder executor(Executor runner) {
            client.executor(runner);
            return this;
        }

        /**
         * Sets whether {@link PostgresConfig#connect} returns at once. The client then connects in the background, and waits even for a
         * missing schema. A call waits for the connection, at most for the connect timeout.
         */
        public Builder lazy(boolean connectLater) {
            client.lazy(connectLater);
            return this;
        }

        /**
         * Sets whether calls fail at once after an outage has lasted for the connect timeout, as {@link RemoteConfig.Builder#failFast} does.
         * Default: true for a data source, false for a URL. Without it, callers that wait inside their transactions can
         * keep the whole pool, so that the client cannot reconnect.
         */
        public Builder failFast(boolean fromStartOfOutage) {
            client.failFast(fromStartOfOutage);
            return this;
        }

        /** Returns the configuration. */
        public PostgresConfig build() {
            return new PostgresConfig(this);
        }
    }
}
