package io.claviger.dynamodb;

import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.backend.UserCallbacks;
import io.claviger.dynamodb.items.DynamoLockClaim;
import io.claviger.dynamodb.items.SecondsConverter;
import io.claviger.dynamodb.locks.DynamoBackend;
import io.claviger.internal.text.ClientLabel;
import io.claviger.spi.WatchRequest;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;

/**
 * The configuration of a client that keeps its locks in a DynamoDB table. Immutable. Example:
 *
 * <pre>{@code
 * try (LockClient client = DynamoConfig.builder("locks").region("eu-west-1").build().connect()) {
 *     client.runLocked("nightly", lease -> job.run());
 * }
 * }</pre>
 *
 * <p>Credentials, region, endpoint, proxy and CAs come from the variables and profiles of AWS's tools, in the order of
 * the AWS SDK for Java. A setting that cannot be used is refused by its name.
 */
public final class DynamoConfig {
    /** The default lease of a lock: 20 s. It is renewed until the lock is released or the client is closed. */
    public static final Duration DEFAULT_LEASE = Duration.ofSeconds(20);

    /**
     * The shortest lease: 200 ms. A renewal takes one or two requests, and must complete within a third of the lease.
     */
    public static final Duration MIN_LEASE = DynamoLockClaim.MIN_LEASE;

    /** The default limit of requests per second that a client sends for one name while it waits for the lock: 10. */
    public static final double DEFAULT_REQUESTS_PER_SECOND = 10;

    /**
     * The default timeout for finding region and credentials: 20 s. Finding the table may take twice as long. A JVM
     * that has just started needs some of that time to load classes.
     */
    public static final Duration DEFAULT_CONNECT_TIMEOUT = Duration.ofSeconds(20);

    /** The default interval between two polls of a prefix watch: 500 ms. */
    public static final Duration DEFAULT_PREFIX_WATCH_INTERVAL = WatchRequest.DEFAULT_POLL_EVERY;

    /** The default partition in the layout dynalock. */
    public static final String DEFAULT_PARTITION = "claviger";

    /** The longest name of a partition, in bytes: 2,000. */
    public static final int MAX_PARTITION_BYTES = 2_000;

    private static final double MIN_REQUESTS_PER_SECOND = 0.01;
    private static final double MAX_REQUESTS_PER_SECOND = 1_000;
    private static final Duration MIN_CONNECT_TIMEOUT = Duration.ofMillis(100);
    private static final Duration MAX_CONNECT_TIMEOUT = Duration.ofMinutes(5);
    private static final Duration MIN_WATCH_INTERVAL = Duration.ofMillis(10);
    private static final Duration MAX_WATCH_INTERVAL = Duration.ofDays(1);

    private static final int MAX_PORT = 65_535;
    private static final Pattern REGION = Pattern.compile("[a-zA-Z0-9-]{1,63}");

    private final String table;
    private final DynamoLayout layout;
    private final Optional<String> region;
    private final Optional<URI> endpoint;
    private final boolean tokens;
    private final double requestsPerSecond;
    private final Duration lease;
    private final Duration connectTimeout;
    private final Optional<String> label;
    private final Optional<String> program;
    private final Executor executor;
    private final Optional<DynamoDbAsyncClient> client;
    private final String partition;
    private final Duration prefixWatchInterval;
    private final Consumer<String> warnings;

    private DynamoConfig(Builder builder) {
        this.table = builder.table;
        this.layout = builder.layout;
        this.region = builder.region;
        this.endpoint = builder.endpoint;
        this.tokens = builder.tokens;
        this.requestsPerSecond = builder.requestsPerSecond;
        this.lease = builder.lease;
        this.connectTimeout = builder.connectTimeout;
        this.label = builder.label;
        this.program = builder.program;
        this.executor = builder.executor;
        this.client = builder.client;
        this.partition = builder.partition.orElse(DEFAULT_PARTITION);
        this.prefixWatchInterval = builder.prefixWatchInterval;
        this.warnings = builder.warnings;
    }

    /**
     * Returns a builder with all defaults.
     *
     * @param table the name or the ARN of the table
     * @throws IllegalArgumentException if a DynamoDB table cannot have that name
     */
    public static Builder builder(String table) {
        return new Builder(table);
    }

    /**
     * Reads a URI, such as {@code dynamodb:locks?region=eu-west-1&lease=30s}. The options are {@code region},
     * {@code endpoint}, {@code layout=native|lynk|dynalock}, {@code partition}, {@code token=on|off},
     * {@code requests-per-second}, {@code lease} (such as {@code 500ms}, {@code 20s} or {@code 2m}),
     * {@code prefix-watch-interval} and {@code label}.
     *
     * @throws IllegalArgumentException if the URI is malformed. The message is one line, and shows the correct form
     */
    public static DynamoConfig parse(String uri) {
        return DynamoUriParser.parse(uri);
    }

    /**
     * Opens a client.
     *
     * <p><b>Blocks</b> until the table was found and checked.
     *
     * @throws io.claviger.RejectedException if the table, the region, the credentials or a permission is missing, if a
     *     setting of AWS is refused, or if the table has another key than the layout needs
     * @throws io.claviger.UnavailableException if the table or the service for the credentials could not be reached
     * @throws IllegalStateException if a module is missing, or the AWS SDK is too old or has mixed versions. The message has the remedy
     */
    public LockClient connect() {
        return LockClient.over(connectBackend());
    }

    DynamoBackend connectBackend() {
        DynamoDependencyChecker.check(client().isEmpty(), layout() != DynamoLayout.NATIVE);
        try {
            return DynamoTableConnector.open(this);
        } catch (LinkageError error) {
            throw DynamoDependencyChecker.explain(error);
        }
    }

    /** Returns a builder with all settings of this configuration. */
    public Builder toBuilder() {
        return new Builder(this);
    }

    /** Returns the name or the ARN of the table. */
    public String table() {
        return table;
    }

    /** Returns the layout of the table: how its items store locks. */
    public DynamoLayout layout() {
        return layout;
    }

    /** Returns the partition of the locks and records. Only the layout dynalock has partitions. */
    public String partition() {
        return partition;
    }

    /** Returns the region; empty = that of the environment, or else of the table's ARN. */
    public Optional<String> region() {
        return region;
    }

    /** Returns the endpoint; empty = the one from the environment, or else that of the region. */
    public Optional<URI> endpoint() {
        return endpoint;
    }

    /** Whether grants have tokens in the layouts in which a token costs an extra write. */
    public boolean tokens() {
        return tokens;
    }

    /** Returns the limit of requests per second that the client sends for one name while it waits for the lock. */
    public double requestsPerSecond() {
        return requestsPerSecond;
    }

    /** Returns the default lease of a lock. */
    public Duration lease() {
        return lease;
    }

    /** Returns the timeout for finding region and credentials. Finding the table may take twice as long. */
    public Duration connectTimeout() {
        return connectTimeout;
    }

    /** Returns the label of this client. People read it beside the client's locks. */
    public String label() {
        return label.orElseGet(() -> ClientLabel.TABLE.ofThisProcess(program.orElseGet(ClientLabel::program)));
    }

    /** Returns the executor that runs listeners and dependent stages. */
    public Executor executor() {
        return executor;
    }

    /** Returns the interval between two polls of a prefix watch. */
    public Duration prefixWatchInterval() {
        return prefixWatchInterval;
    }

    Consumer<String> warnings() {
        return warnings;
    }

    static void logWarning(String line) {
        System.getLogger(DynamoConfig.class.getPackageName()).log(System.Logger.Level.WARNING, line);
    }

    Optional<DynamoDbAsyncClient> client() {
        return client;
    }

    @Override
    public String toString() {
        return "DynamoConfig[" + table + ", " + layout + "]";
    }

    /** Refuses a name that an AWS region cannot have. */
    static String checkRegion(String name) {
        if (!isRegion(name)) {
            throw new IllegalArgumentException(invalidRegionMessage(name));
        }
        return name;
    }

    static boolean isRegion(String name) {
        return REGION.matcher(name).matches();
    }

    static String invalidRegionMessage(String name) {
        return "'" + name + "' is no region of AWS, which is such as eu-west-1";
    }

    /** Refuses an address that is not {@code http://HOST:PORT} or {@code https://HOST:PORT}. */
    static void checkEndpoint(URI address) {
        boolean http = "http".equals(address.getScheme()) || "https".equals(address.getScheme());
        boolean more =
                address.getRawUserInfo() != null || address.getRawQuery() != null || address.getRawFragment() != null;
        if (!http || address.getHost() == null || more || address.getPort() > MAX_PORT) {
            throw new IllegalArgumentException("an endpoint is like https://HOST:PORT, but this is '" + address + "'");
        }
    }

    /** Builds a {@link DynamoConfig}. Not thread-safe. */
    public static final class Builder {
        private final String table;
        private DynamoLayout layout = DynamoLayout.NATIVE;
        private Optional<String> region = Optional.empty();
        private Optional<URI> endpoint = Optional.empty();
        private boolean tokens = true;
        private double requestsPerSecond = DEFAULT_REQUESTS_PER_SECOND;
        private Duration lease = DEFAULT_LEASE;
        private Duration connectTimeout = DEFAULT_CONNECT_TIMEOUT;
        private Optional<String> label = Optional.empty();
        private Optional<String> program = Optional.empty();
        private Executor executor = UserCallbacks.defaultExecutor();
        private Optional<DynamoDbAsyncClient> client = Optional.empty();
        private Optional<String> partition = Optional.empty();
        private Duration prefixWatchInterval = DEFAULT_PREFIX_WATCH_INTERVAL;
        private Consumer<String> warnings = DynamoConfig::logWarning;

        private Builder(String table) {
            // With an ARN, a client can also use a table of another account.
            if (!table.matches("[a-zA-Z0-9_.-]{3,255}|arn:[^?#\\s]{1,1000}:table/[a-zA-Z0-9_.-]{3,255}")) {
                throw new IllegalArgumentException(
                        "'" + table + "' is no name of a DynamoDB table: it has 3 to 255 letters, digits,"
                                + " '_', '-' and '.', or is the ARN of a table");
            }
            this.table = table;
        }

        private Builder(DynamoConfig config) {
            this.table = config.table;
            this.layout = config.layout;
            this.region = config.region;
            this.endpoint = config.endpoint;
            this.tokens = config.tokens;
            this.requestsPerSecond = config.requestsPerSecond;
            this.lease = config.lease;
            this.connectTimeout = config.connectTimeout;
            this.label = config.label;
            this.program = config.program;
            this.executor = config.executor;
            this.client = config.client;
            this.prefixWatchInterval = config.prefixWatchInterval;
            this.warnings = config.warnings;
            this.partition = config.layout == DynamoLayout.DYNALOCK ? Optional.of(config.partition) : Optional.empty();
        }

        /** Sets the layout of the table: {@link DynamoLayout#NATIVE} by default. */
        public Builder layout(DynamoLayout how) {
            this.layout = how;
            return this;
        }

        /**
         * Sets the partition of the locks and records, as dynalock's constructor does. Only the layout
         * {@link DynamoLayout#DYNALOCK} has partitions.
         *
         * @param name 1 to {@link #MAX_PARTITION_BYTES} bytes of UTF-8
         * @throws IllegalArgumentException if the name is empty or too long
         */
        public Builder partition(String name) {
            int bytes = name.getBytes(StandardCharsets.UTF_8).length;
            if (bytes < 1 || bytes > MAX_PARTITION_BYTES) {
                throw new IllegalArgumentException(
                        "a partition has 1 to " + MAX_PARTITION_BYTES + " bytes, but this one has " + bytes);
            }
            this.partition = Optional.of(name);
            return this;
        }

        /**
         * Sets the region, such as {@code eu-west-1}.
         *
         * @throws IllegalArgumentException if a region cannot have that name
         */
        public Builder region(String name) {
            this.region = Optional.of(checkRegion(name));
            return this;
        }

        /**
         * Sets the endpoint of the service, such as {@code http://127.0.0.1:8000} for an emulator.
         *
         * @throws IllegalArgumentException if the address is not like {@code https://HOST:PORT}
         */
        public Builder endpoint(URI address) {
            checkEndpoint(address);
            this.endpoint = Optional.of(address);
            return this;
        }

        /**
         * Switches tokens off in the layouts in which each grant needs an extra write for its token.
         * {@link io.claviger.Lease#token()} then throws. The layout {@link DynamoLayout#NATIVE} always has tokens, at
         * no extra cost.
         */
        public Builder withoutTokens() {
            this.tokens = false;
            return this;
        }

        /**
         * Sets the limit of requests per second that the client sends for one name while it waits for the lock, from
         * 0.01 to 1,000. A lower limit costs less, but the client notices a release by another client later.
         *
         * @throws IllegalArgumentException if the limit is out of range
         */
        public Builder requestsPerSecond(double most) {
            if (!(most >= MIN_REQUESTS_PER_SECOND && most <= MAX_REQUESTS_PER_SECOND)) {
                throw new IllegalArgumentException(
                        "a client sends from 0.01 to 1000 requests per second for a name, but not " + most);
            }
            this.requestsPerSecond = most;
            return this;
        }

        /**
         * Sets the default lease of a lock. After a crash of the holder, other clients wait for that long.
         *
         * @throws IllegalArgumentException if it is shorter than {@link DynamoConfig#MIN_LEASE} or longer than
         *     {@link LockOptions#MAX_LEASE}
         */
        public Builder lease(Duration length) {
            DynamoLockClaim.checkLease(length);
            this.lease = length;
            return this;
        }

        /**
         * Sets the label of this client. People read it beside the client's locks. A label of more than 256 characters
         * is cut. The default is the host name, the process id and the program.
         */
        public Builder label(String text) {
            this.label = Optional.of(ClientLabel.TABLE.truncate(text));
            return this;
        }

        /** Sets the name of this program in the default label. The default is the name of its main class. */
        public Builder program(String name) {
            this.program = Optional.of(name);
            return this;
        }

        /**
         * Sets the timeout for finding region and credentials: 20 s by default. Finding the table may take twice as
         * long.
         *
         * @throws IllegalArgumentException if it is shorter than 100 ms or longer than 5 min
         */
        public Builder connectTimeout(Duration limit) {
            if (limit.compareTo(MIN_CONNECT_TIMEOUT) < 0 || limit.compareTo(MAX_CONNECT_TIMEOUT) > 0) {
                throw new IllegalArgumentException(
                        "the connect timeout of a table is from 100 ms to 5 min, but this is "
                                + SecondsConverter.format(limit));
            }
            this.connectTimeout = limit;
            return this;
        }

        /**
         * Sets the interval between two polls of a prefix watch, of locks or of records: 500 ms by default. Each poll
         * pays for all items that it reads, including those of released locks. In the layouts native and lynk, it reads
         * the whole table.
         *
         * @throws IllegalArgumentException if it is shorter than 10 ms or longer than a day
         */
        public Builder prefixWatchInterval(Duration pause) {
            if (pause.compareTo(MIN_WATCH_INTERVAL) < 0 || pause.compareTo(MAX_WATCH_INTERVAL) > 0) {
                throw new IllegalArgumentException(
                        "the interval of a prefix watch is from 10 ms to one day, but this is "
                                + SecondsConverter.format(pause));
            }
            this.prefixWatchInterval = pause;
            return this;
        }

        /**
         * Sets the receiver of warnings, one line each: the table refuses renewals, a watch cannot read it, it is a
         * global table, or boto3 reads the settings of AWS differently. The default is the {@link System.Logger} {@code io.claviger.dynamodb}.
         */
        public Builder warnings(Consumer<String> receiver) {
            this.warnings = receiver;
            return this;
        }

        /** Sets the executor that runs listeners and dependent stages. */
        public Builder executor(Executor runner) {
            this.executor = runner;
            return this;
        }

        /**
         * Uses an SDK client of the caller, with its region, credentials, endpoint and HTTP settings. Timeouts and
         * retries are still set for each call, as far as the SDK allows. {@link LockClient#close} does not close the
         * SDK client.
         */
        public Builder client(DynamoDbAsyncClient own) {
            this.client = Optional.of(own);
            return this;
        }

        /**
         * Returns the configuration.
         *
         * @throws IllegalArgumentException if a partition is set, but the layout has no partitions
         */
        public DynamoConfig build() {
            if (partition.isPresent() && layout != DynamoLayout.DYNALOCK) {
                throw new IllegalArgumentException("only the layout dynalock has partitions: add layout=dynalock, or"
                        + " leave partition=" + partition.get() + " out");
            }
            return new DynamoConfig(this);
        }
    }
}
