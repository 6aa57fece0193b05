package io.claviger.client;

import io.claviger.LockClient;
import io.claviger.ServerAddress;
import io.claviger.backend.UserCallbacks;
import io.claviger.engine.EngineLimits;
import io.claviger.internal.text.ClientLabel;
import io.claviger.spi.SystemTimeSource;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * The configuration of a client: its servers and how to connect to them. Immutable. {@link #builder()} starts with the defaults. Example:
 * <pre>{@code
 * LockClient client = RemoteConfig.parse("claviger://h1,h2?session-ttl=30s").connect();
 * }</pre>
 */
public final class RemoteConfig {
    /** Default time that a session lives without contact: 15 s. */
    public static final Duration DEFAULT_SESSION_TTL = Duration.ofSeconds(15);

    /** Default timeout for connecting to a server: 5 s. */
    public static final Duration DEFAULT_CONNECT_TIMEOUT = Duration.ofSeconds(5);

    private static final String LOOPBACK = "(?i)(.*\\.)?localhost|127(\\.[0-9]+){3}|::1|0\\.0\\.0\\.0";

    /**
     * The PEM files of an encrypted connection.
     *
     * @param ca the trusted CAs; empty = those that this Java installation trusts
     * @param certificate the client's certificate; empty = the client sends none
     * @param key the private key of the certificate, present if the certificate is
     */
    public record TlsFiles(Optional<Path> ca, Optional<Path> certificate, Optional<Path> key) {
        /**
         * Checks that the certificate and its key are both present or both absent.
         *
         * @throws IllegalArgumentException if only one of them is present
         */
        public TlsFiles {
            if (certificate.isPresent() != key.isPresent()) {
                throw new IllegalArgumentException("a client certificate and its key go together, but "
                        + (certificate.isPresent() ? "cert is without key" : "key is without cert"));
            }
        }
    }

    private final List<ServerAddress> servers;
    private final Optional<TlsFiles> tls;
    private final Optional<String> password;
    private final Optional<Path> passwordFile;
    private final boolean passwordWithoutTls;
    private final Consumer<String> refusalListener;
    private final Duration sessionTtl;
    private final Duration connectTimeout;
    private final Optional<String> label;
    private final String program;
    private final Executor executor;
    private final boolean lazy;
    private final boolean failFast;
    private final boolean eagerSend;

    private RemoteConfig(Builder builder) {
        this.servers = List.copyOf(builder.servers);
        this.tls = builder.tls;
        this.password = builder.password;
        this.passwordFile = builder.passwordFile;
        this.passwordWithoutTls = builder.passwordWithoutTls;
        this.refusalListener = builder.refusalListener;
        this.sessionTtl = builder.sessionTtl;
        this.connectTimeout = builder.connectTimeout;
        this.label = builder.label;
        this.program = builder.program;
        this.executor = builder.executor;
        this.lazy = builder.lazy;
        this.failFast = builder.failFast;
        this.eagerSend = builder.eagerSend;
    }

    /** Returns a builder with all defaults: one server on this machine. */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Reads a URI, such as {@code claviger://h1,h2?tls=on&ca=ca.pem&session-ttl=30s}.
     *
     * <p>These options may follow the question mark: {@code tls=on|off}, {@code ca}, {@code cert}, {@code key} (PEM files; each switches
     * TLS on), {@code password-file}, {@code session-ttl}, {@code connect-timeout} (as in {@code 500ms}, {@code 15s}, {@code 2m}), {@code
     * label}, {@code lazy=true|false}, {@code eager-send=true|false}. {@code claviger+unix:/path} names the socket of a server on this
     * machine instead of hosts.
     *
     * @throws IllegalArgumentException if the URI is malformed; the message is one line that shows the correct form
     */
    public static RemoteConfig parse(String uri) {
        return RemoteUri.parse(uri);
    }

    /** Returns a builder that starts with these values. */
    public Builder toBuilder() {
        return new Builder(this);
    }

    /**
     * Opens a client.
     *
     * <p><b>Blocks</b> until a session is open, at most for the connect timeout. Once a server has accepted the connection, it blocks for
     * up to three times the connect timeout. With {@link Builder#lazy} it does not block.
     *
     * @throws io.claviger.UnavailableException if no server could be reached in time
     * @throws io.claviger.RejectedException if the server refuses this client, or is not a Claviger server
     * @throws IllegalArgumentException if a TLS file cannot be used, or a password would go to another host in plain text
     */
    public LockClient connect() {
        return LockClient.over(connectBackend());
    }

    /**
     * Opens an administrator's connection to the first server that responds. It has no session, so it ignores the
     * session's time to live.
     *
     * <p><b>Blocks</b> until a server responds, at most for the connect timeout. Once a server has accepted the
     * connection, it blocks for up to three times the connect timeout.
     *
     * @throws io.claviger.UnavailableException if no server could be reached in time
     * @throws io.claviger.RejectedException if the server refuses this client, or is not a Claviger server
     * @throws IllegalArgumentException if a TLS file cannot be used, or a password would go to another host in plain text
     */
    public RemoteAdmin connectAdmin() {
        return RemoteAdmin.connect(settings(), newConnector());
    }

    RemoteBackend connectBackend() {
        return RemoteBackend.connect(settings(), SystemTimeSource.INSTANCE, newConnector());
    }

    ClientSettings settings() {
        if (password.isPresent() && tls.isEmpty() && !passwordWithoutTls) {
            for (ServerAddress server : servers) {
                if (server.socket().isEmpty() && !server.host().matches(LOOPBACK)) {
                    throw new IllegalArgumentException(
                            "the password would go to " + server.host()
                                    + " in plain text. Add ca=FILE or tls=on to the URL. If the server has no TLS, add tls=off");
                }
            }
        }
        ReloadablePassword credential = new ReloadablePassword(password.orElse(""), passwordFile, refusalListener);
        return new ClientSettings(
                servers, credential, sessionTtl, connectTimeout, this::label, executor, lazy, failFast, eagerSend);
    }

    /**
     * Creates a connector that is not connected yet.
     *
     * @throws IllegalArgumentException if a TLS file cannot be used
     */
    SocketConnector newConnector() {
        return new SocketConnector(
                tls.map(files -> ClientTlsFactory.context(files.ca(), files.certificate(), files.key()))
                        .orElse(null));
    }

    /** Returns the servers, in the order in which the client tries them. */
    public List<ServerAddress> servers() {
        return servers;
    }

    /** Returns the TLS files; empty = no encryption. */
    public Optional<TlsFiles> tls() {
        return tls;
    }

    /** Returns the password, which is a secret. */
    public Optional<String> password() {
        return password;
    }

    /** Returns how long the session lives without contact; zero = it ends with its connection. */
    public Duration sessionTtl() {
        return sessionTtl;
    }

    /** Returns the timeout for connecting to a server. */
    public Duration connectTimeout() {
        return connectTimeout;
    }

    /** Returns the client's label, which people see beside its locks. */
    public String label() {
        return label.orElseGet(() -> ClientLabel.SERVER.ofThisProcess(program));
    }

    /** Returns the executor for listeners and dependent stages. */
    public Executor executor() {
        return executor;
    }

    /** Returns whether the client connects on first use. */
    public boolean lazy() {
        return lazy;
    }

    /** Does not show the password. */
    @Override
    public String toString() {
        return "RemoteConfig[" + servers + (tls.isPresent() ? ", TLS" : "") + "]";
    }

    /** Builds a {@link RemoteConfig}. Not thread-safe. */
    public static final class Builder {
        private List<ServerAddress> servers = List.of(new ServerAddress("localhost", ServerAddress.DEFAULT_PORT));
        private Optional<TlsFiles> tls = Optional.empty();
        private Optional<String> password = Optional.empty();
        private Optional<Path> passwordFile = Optional.empty();
        private boolean passwordWithoutTls;
        private Consumer<String> refusalListener = reason -> {};
        private Duration sessionTtl = DEFAULT_SESSION_TTL;
        private Duration connectTimeout = DEFAULT_CONNECT_TIMEOUT;
        private Optional<String> label = Optional.empty();
        private String program = ClientLabel.program();
        private Executor executor = UserCallbacks.defaultExecutor();
        private boolean lazy;
        private boolean failFast;
        private boolean eagerSend;

        private Builder() {}

        private Builder(RemoteConfig config) {
            this.servers = config.servers;
            this.tls = config.tls;
            this.password = config.password;
            this.passwordFile = config.passwordFile;
            this.passwordWithoutTls = config.passwordWithoutTls;
            this.refusalListener = config.refusalListener;
            this.sessionTtl = config.sessionTtl;
            this.connectTimeout = config.connectTimeout;
            this.label = config.label;
            this.program = config.program;
            this.executor = config.executor;
            this.lazy = config.lazy;
            this.failFast = config.failFast;
            this.eagerSend = config.eagerSend;
        }

        /**
         * Sets the servers, in the order in which the client tries them.
         *
         * @throws IllegalArgumentException if the list is empty
         */
        public Builder servers(List<ServerAddress> addresses) {
            if (addresses.isEmpty()) {
                throw new IllegalArgumentException("a client needs at least one server");
            }
            this.servers = List.copyOf(addresses);
            return this;
        }

        /** Switches TLS on. */
        public Builder tls(TlsFiles files) {
            this.tls = Optional.of(files);
            return this;
        }

        /**
         * Sets the password.
         *
         * @throws IllegalArgumentException if it is empty
         */
        public Builder password(String secret) {
            if (secret.isEmpty()) {
                throw new IllegalArgumentException("the password is empty");
            }
            this.password = Optional.of(secret);
            this.passwordFile = Optional.empty();
            return this;
        }

        /**
         * Sets a password that was read from a file. If a server refuses to continue a session, the client reads the file again, unless it
         * is a pipe. So it keeps its locks while its password is replaced. The option {@code password-file} of a URI does the same.
         *
         * @throws IllegalArgumentException if the password is empty
         */
        public Builder password(String secret, Path source) {
            password(secret);
            this.passwordFile = Optional.of(source);
            return this;
        }

        /**
         * Sets whether the client may send its password to another host without TLS, where others can read it. Default: false. The option
         * {@code tls=off} of a URI allows it too.
         */
        public Builder passwordWithoutTls(boolean isAllowed) {
            this.passwordWithoutTls = isAllowed;
            return this;
        }

        /**
         * Sets a listener that gets the reason if a server refuses to continue a session, for example because the password was removed. It
         * runs on the {@link #executor}, once until a server accepts the client again. The client keeps trying while its session is valid.
         */
        public Builder onRefusal(Consumer<String> listener) {
            this.refusalListener = listener;
            return this;
        }

        /**
         * Sets how long the session lives without contact: 1 s to 10 min. Zero means that it ends with its connection.
         *
         * @throws IllegalArgumentException for any other value
         */
        public Builder sessionTtl(Duration ttl) {
            long nanos = ttl.compareTo(Duration.ofHours(1)) > 0 ? Long.MAX_VALUE : ttl.toNanos();
            if (nanos != 0
                    && (nanos < EngineLimits.MIN_SESSION_TTL_NANOS || nanos > EngineLimits.MAX_SESSION_TTL_NANOS)) {
                throw new IllegalArgumentException(
                        "a session lives 1 s to 10 min without contact, or 0 s to end with its connection, but not "
                                + ttl.toMillis() + " ms");
            }
            this.sessionTtl = ttl;
            return this;
        }

        /**
         * Sets the timeout for connecting to a server. A server that has accepted the connection may take three times as long for its first
         * response.
         *
         * @throws IllegalArgumentException if the timeout is not positive, or longer than a day
         */
        public Builder connectTimeout(Duration timeout) {
            if (timeout.isNegative() || timeout.isZero() || timeout.compareTo(Duration.ofDays(1)) > 0) {
                throw new IllegalArgumentException(
                        "a connect timeout is above 0 and at most a day, but not " + timeout);
            }
            this.connectTimeout = timeout;
            return this;
        }

        /**
         * Sets the client's label, which people see beside its locks. It has up to 1,024 characters; a longer text is cut. Default: host,
         * process id and program.
         */
        public Builder label(String text) {
            this.label = Optional.of(ClientLabel.SERVER.truncate(text));
            return this;
        }

        /** Sets the program's name in the default label. Default: the name of its main class. */
        public Builder program(String name) {
            this.program = name;
            return this;
        }

        /**
         * Sets the executor for listeners and dependent stages. An executor that runs tasks in the submitting thread is only safe for tasks
         * that never block. That thread transfers the data of all clients, so a blocking client call in it would wait
         * forever.
         */
        public Builder executor(Executor runner) {
            this.executor = runner;
            return this;
        }

        /**
         * Sets whether {@link RemoteConfig#connect} returns at once, without a server. The client then connects in the background, without
         * a timeout. A call that needs the server waits for the connection, at most for the connect timeout.
         */
        public Builder lazy(boolean connectLater) {
            this.lazy = connectLater;
            return this;
        }

        /**
         * Sets whether the connect timeout counts from the start of an outage, instead of from each call. Use it if callers hold something
         * scarce while they wait, such as a thread of a web server or a connection of a pool. Default: false.
         *
         * <p>Calls still ride out a shorter outage. After the timeout they fail at once, until the client has reconnected, so retry only
         * after a pause. Requests that have reached the server go on waiting. If there are none, one new call at a time waits as usual.
         *
         * <p>A call that needs a held lock, such as a release, then throws {@link io.claviger.IndeterminateException},
         * because the client still sends it if it reconnects before the session expires.
         */
        public Builder failFast(boolean fromStartOfOutage) {
            this.failFast = fromStartOfOutage;
            return this;
        }

        /**
         * Sets whether every call is sent without waiting for the responses to other calls. Default: false. Then only releases, and
         * requests for locks without a minimum hold time, are sent at once. Other calls wait for up to a round trip while two batches of
         * calls are in flight. Use the option if several threads write records or run jobs through one client of a distant server.
         *
         * <p>The price is paid in an outage. After the first call without a response, further calls are sent for four round trips, and a
         * call that was sent does not fail at the connect timeout. So these calls fail later, and may throw
         * {@link io.claviger.IndeterminateException} instead of {@link io.claviger.UnavailableException}.
         *
         * <p>The option takes effect once a connection has completed a call that changes something within 400 ms. So it does not help a
         * client that only reads. Calls also wait while 32 KiB are in flight.
         */
        public Builder eagerSend(boolean withoutWaiting) {
            this.eagerSend = withoutWaiting;
            return this;
        }

        /** Returns the configuration. */
        public RemoteConfig build() {
            return new RemoteConfig(this);
        }
    }
}
