package io.claviger.mysql;

import io.claviger.LockClient;
import io.claviger.backend.UserCallbacks;
import io.claviger.client.ConnectorClientFactory;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import io.claviger.client.internal.jdbc.ConnectionSource;
import io.claviger.engine.EngineLimits;
import io.claviger.internal.failure.RequiredModule;
import io.claviger.internal.text.UrlOptions;
import io.claviger.mysql.internal.DatabaseLogLevel;
import io.claviger.spi.LockBackend;
import io.claviger.spi.SystemTimeSource;
import io.claviger.spi.TimeSource;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Executor;
import javax.sql.DataSource;

/**
 * The configuration of a client whose locks and records are in a MySQL or MariaDB database. Immutable. The database needs
 * {@linkplain MySqlSchema the tables}, and the application supplies the JDBC driver of either product. Example:
 *
 * <pre>{@code
 * LockClient client = MySqlConfig.of(dataSource).connect();
 * LockClient other = MySqlConfig.of("mysql://app@db/shop").toBuilder().label("billing").build().connect();
 * }</pre>
 *
 * <p>A client keeps one connection until it is closed, so an exhausted pool cannot delay its heartbeats. While several calls
 * run at once, it uses more. It uses them in its own threads, and never joins a transaction of the application.
 */
public final class MySqlConfig {
    private final ConnectionSource source;
    private final RemoteConfig client;
    private final boolean failFast;
    private final Sharing sharing;

    private MySqlConfig(Builder builder) {
        this.source = builder.source;
        this.client = builder.client.build();
        this.failFast = builder.failFast;
        this.sharing = builder.sharing;
    }

    /**
     * Returns the defaults for a data source. Its connections must lead to the primary server. Does not connect.
     *
     * @throws IllegalArgumentException for the wrapper of Micronaut Data, which has connections only inside its transactions
     */
    public static MySqlConfig of(DataSource dataSource) {
        return new Builder(new ConnectionSource.Borrowed(dataSource), RemoteConfig.builder())
                .failFast(true)
                .build();
    }

    /**
     * Reads a URL: {@code mysql://USER:PASSWORD@HOST:PORT/DATABASE?OPTION=VALUE}, the same with {@code mariadb:}, or a JDBC URL
     * of either driver. Does not connect.
     *
     * <p>Claviger's options are {@code session-ttl}, {@code connect-timeout}, {@code label}, {@code lazy},
     * {@code share-statements} and {@code password-file}.
     * The first two forms also have {@code ssl-mode} and {@code ssl-ca}, and take a missing password from {@code MYSQL_PWD}. The other
     * options of a JDBC URL go to its driver. If the application has only MariaDB's driver, that also serves a
     * {@code jdbc:mysql:} URL with one host, and gets its login and its options for TLS.
     *
     * @throws IllegalArgumentException if the URL is malformed. The message never contains the password
     * @throws IllegalStateException if a module of the JDK is missing. The message has the line to add
     */
    public static MySqlConfig of(String url) {
        return of(url, System.getenv());
    }

    /** Like {@link #of(String)}, with other environment variables than those of this process. */
    public static MySqlConfig of(String url, Map<String, String> environment) {
        RequiredModule.check("claviger-mysql", MySqlConfig.class, RequiredModule.SQL);
        MySqlUrl parsed = UrlConnectionSource.forInstalledDriver(MySqlUrl.parse(url, environment), environment);
        Builder builder = new Builder(new UrlConnectionSource(parsed), RemoteConfig.builder());
        UrlOptions options = parsed.options();
        options.passwordFile().ifPresent(builder::passwordFile);
        options.duration("session-ttl").ifPresent(builder::sessionTtl);
        options.duration("connect-timeout").ifPresent(builder::connectTimeout);
        options.text("label").ifPresent(builder::label);
        options.flag("lazy").ifPresent(builder::lazy);
        options.flag("share-statements").ifPresent(builder::shareStatements);
        return builder.build();
    }

    /** Returns a builder that starts with these values. */
    public Builder toBuilder() {
        return new Builder(source, client.toBuilder()).failFast(failFast).sharing(sharing);
    }

    /**
     * Opens a client. This also works during the pause after a failover, in which the client can only read.
     * The logger {@code io.claviger.mysql} gets one warning for each unsafe setting of the server, and the name of the
     * database at the level {@code DEBUG}.
     *
     * <p><b>Blocks</b> until the client has checked the tables, at most for the connect timeout. While an attempt to log in is
     * in progress, it blocks for up to three times as long. With {@link Builder#lazy} it does not block.
     *
     * @throws io.claviger.UnavailableException if the database cannot be reached in time, or is read-only
     * @throws io.claviger.RejectedException if the password is wrong, a table or a right is missing, the tables have a newer format,
     *     or the database is another product or does not support {@link Builder#shareStatements}
     * @throws IllegalStateException if the URL needs a JDBC driver that is missing
     */
    public LockClient connect() {
        return LockClient.over(connectBackend());
    }

    /**
     * Opens an administrator's connection. Blocks and fails like {@link #connect()}. A database has no history and no nodes.
     * {@link RemoteAdmin#warnings()} returns the settings of a Galera cluster that should change.
     */
    public RemoteAdmin connectAdmin() {
        return ConnectorClientFactory.admin(client, new AdminConnector(settings()));
    }

    /**
     * Returns how long the database still grants nothing after a failover or a restore; zero if it does not pause. Opens a
     * connection, so it blocks and fails like {@link #connect()}.
     */
    public Duration remainingPause() {
        try (StatementRunner runner = StatementRunner.start(settings())) {
            runner.awaitConnection();
            return UserCallbacks.join(runner.call(table -> table.control().remainingPause()));
        }
    }

    LockBackend connectBackend() {
        return connectBackend(SystemTimeSource.INSTANCE);
    }

    RowBackend connectBackend(TimeSource time) {
        MySqlSettings settings = settings();
        PrimaryTracker primary = new PrimaryTracker(settings.sessionTtl());
        ServerAnnouncer announcer = new ServerAnnouncer(source, DatabaseLogLevel.current());
        StatementRunner runner = StatementRunner.start(settings, (table, server, control) -> {
            primary.track(table, control);
            announcer.announce(server, table.database(), control);
        });
        if (!client.lazy()) {
            runner.awaitConnection();
        }
        return new RowBackend(settings, runner, primary, time);
    }

    private MySqlSettings settings() {
        if (source instanceof UrlConnectionSource direct) {
            direct.requireDriver();
        }
        return new MySqlSettings(
                source,
                client.sessionTtl(),
                client.connectTimeout(),
                failFast,
                sharing,
                client.label(),
                client.executor());
    }

    /** Returns how long a lock or a waiter lives without a heartbeat. */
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

    /** Returns whether the threads of the client may {@linkplain Builder#shareStatements share their statements}. */
    public boolean shareStatements() {
        return sharing != Sharing.OFF;
    }

    /** Returns a readable name of the database, such as {@code mysql://app@db:3306/shop}. Shows neither the password nor options. */
    @Override
    public String toString() {
        return source.toString();
    }

    /** Builds a {@link MySqlConfig}. Not thread-safe. */
    public static final class Builder {
        private final RemoteConfig.Builder client;
        private ConnectionSource source;
        private boolean failFast;
        private Sharing sharing = Sharing.IF_POSSIBLE;

        private Builder(ConnectionSource source, RemoteConfig.Builder client) {
            this.source = source;
            this.client = client;
        }

        /**
         * Sets the user that logs in. It replaces that of the URL.
         *
         * @throws IllegalArgumentException if the name is empty, or the connections come from a data source
         */
        public Builder user(String name) {
            this.source = direct("user").with("user", name);
            return this;
        }

        /**
         * Sets the password. It replaces that of the URL and of the environment.
         *
         * @throws IllegalArgumentException if it is empty, or the connections come from a data source
         */
        public Builder password(String secret) {
            this.source = direct("password").with("password", secret);
            return this;
        }

        /**
         * Sets a file with the password. It is read now, and again for each connection, so the password can change under a running client.
         *
         * @throws IllegalArgumentException if the file cannot be read or has no password, or the connections come from a data source
         */
        public Builder passwordFile(Path file) {
            this.source = direct("password").withPasswordFile(file);
            return this;
        }

        private UrlConnectionSource direct(String setting) {
            if (!(source instanceof UrlConnectionSource direct)) {
                throw new IllegalArgumentException("a data source has its own " + setting + ". Set it there");
            }
            return direct;
        }

        /**
         * Sets how long a lock or a waiter lives without a heartbeat: 1 s to 10 min. Default: 15 s. A time above 30 s lengthens the
         * pause after a failover for all clients of the database.
         *
         * @throws IllegalArgumentException for any other value
         */
        public Builder sessionTtl(Duration ttl) {
            if (ttl.compareTo(Duration.ofNanos(EngineLimits.MIN_SESSION_TTL_NANOS)) < 0
                    || ttl.compareTo(Duration.ofNanos(EngineLimits.MAX_SESSION_TTL_NANOS)) > 0) {
                throw new IllegalArgumentException(
                        "a session in a database cannot end with its connection. Set its time to live to between 1 s and 10 min");
            }
            client.sessionTtl(ttl);
            return this;
        }

        /** Sets how long the client tries to connect, and how long a call retries in an outage. Default: 5 s. */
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
         * Sets whether {@link MySqlConfig#connect} returns at once. The client then connects in the background, and waits even for
         * missing tables. A call waits for the connection, at most for the connect timeout.
         */
        public Builder lazy(boolean connectLater) {
            client.lazy(connectLater);
            return this;
        }

        /**
         * Sets whether calls fail within a second once an outage has lasted for the connect timeout. Otherwise each call waits for
         * that timeout. Default: true for a data source, false for a URL. Without it, callers that wait inside their transactions
         * can keep the whole pool, so that the client cannot reconnect.
         */
        public Builder failFast(boolean fromStartOfOutage) {
            this.failFast = fromStartOfOutage;
            return this;
        }

        /**
         * Sets whether calls that wait for a connection share their statements. Up to 16 calls on different names and keys then
         * need one read and two writes in all, which helps a client with many more threads than connections.
         *
         * <p>A shared read ends in {@code FOR UPDATE SKIP LOCKED}, and a proxy must send it to the primary.
         * By default, the client tries these statements when calls first queue up, and shares if that works.
         * With an explicit true, it checks when it opens, and a failure is an error.
         *
         * <p>If the response to a shared write is lost, all its calls must find out their outcomes, so a long outage can end more of
         * them with {@link io.claviger.IndeterminateException}.
         */
        public Builder shareStatements(boolean whenBusy) {
            return sharing(whenBusy ? Sharing.WHEN_BUSY : Sharing.OFF);
        }

        Builder sharing(Sharing when) {
            this.sharing = when;
            return this;
        }

        /** Returns the configuration. */
        public MySqlConfig build() {
            return new MySqlConfig(this);
        }
    }
}
