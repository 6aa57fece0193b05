package io.claviger.dynamodb;

import io.claviger.ClavigerException;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.dynamodb.aws.AwsCredentialsResolver;
import io.claviger.dynamodb.aws.AwsDestinationResolver;
import io.claviger.dynamodb.aws.AwsEnvironment;
import io.claviger.dynamodb.aws.AwsOptions;
import io.claviger.dynamodb.aws.AwsSetting;
import io.claviger.dynamodb.aws.BlockingHttpClient;
import io.claviger.dynamodb.aws.ProxyRoutingHttpClient;
import io.claviger.dynamodb.items.LinkageErrorFormatter;
import io.claviger.dynamodb.sdk.SdkLockTable;
import io.netty.channel.EventLoopGroup;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import software.amazon.awssdk.core.client.config.SdkAdvancedAsyncClientOption;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.nio.netty.NettyNioAsyncHttpClient;
import software.amazon.awssdk.http.nio.netty.SdkEventLoopGroup;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.InstanceProfileRegionProvider;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClientBuilder;

/**
 * An SDK client that Claviger opens itself, with the region and the credentials from the same sources as the tools of
 * AWS.
 *
 * @param client the SDK client, which {@link #close} closes
 * @param http the connections of that client
 * @param credentials the source of the credentials
 * @param threads the network threads of the client. If the SDK created them, closing the client would wait two seconds
 *     for their end
 */
record OwnedSdkClient(
        DynamoDbAsyncClient client,
        ProxyRoutingHttpClient http,
        AwsCredentialsResolver credentials,
        EventLoopGroup threads)
        implements AutoCloseable {
    /** The timeout for a TCP connection. It need not be short: a copy of a pending request is sent meanwhile. */
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

    /** The timeout for a whole connection with its TLS handshake: the longest timeout of a call. */
    private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(30);

    /** Longer than the time between two renewals of most leases, so that a renewal seldom needs a new connection. */
    private static final Duration KEEP_ALIVE = Duration.ofMinutes(2);

    /**
     * The timeout for querying the instance metadata for the region, if the ARN of the table has one. Outside AWS,
     * there is no response.
     */
    private static final Duration METADATA_TIMEOUT_WITH_ARN = Duration.ofSeconds(3);

    private static final int MAX_CONNECTIONS = 200;

    /** The time that a closed client gets to fail its last requests. */
    private static final Duration QUIET_PERIOD = Duration.ofMillis(200);

    /**
     * Opens a client.
     *
     * <p><b>Blocks</b> until region and credentials are found, up to the timeout. The last sources to check are in the
     * network of Amazon's machines. On other machines they may not respond at all.
     *
     * @param attempts how many times a request is sent at most; with its default settings for DynamoDB, the SDK retries
     *     for up to a minute
     * @param timeout the timeout for region and credentials
     * @throws RejectedException if the region or the credentials are missing, or if a setting is refused
     * @throws UnavailableException if the service for the credentials is down
     */
    static OwnedSdkClient open(AwsOptions options, int attempts, Duration timeout) {
        AwsEnvironment environment = AwsEnvironment.ofProcess();
        AwsDestinationResolver destination = new AwsDestinationResolver(environment, options);
        EventLoopGroup threads = SdkEventLoopFactory.create();
        ProxyRoutingHttpClient http =
                new ProxyRoutingHttpClient(environment, options.warnings(), () -> connections(threads));
        AwsCredentialsResolver credentials = null;
        try {
            // This loads much of the SDK. If many programs start at once, it takes seconds, which do not count towards
            // the timeout.
            DynamoDbAsyncClientBuilder builder = builder(attempts, threads).httpClientBuilder(defaults -> http);
            long began = System.nanoTime();
            Region region = region(destination, options.table(), timeout);
            Duration left = timeout.minusNanos(System.nanoTime() - began);
            Optional<URI> endpoint = destination.endpoint().map(OwnedSdkClient::endpoint);
            http.prepare(endpoint.orElseGet(() -> URI.create("https://dynamodb." + region.id() + ".amazonaws.com")));
            credentials =
                    new AwsCredentialsResolver(destination, region, () -> credentialsHttpClient(environment, options));
            lookUp(credentials.provider()::resolveCredentials, left, credentials::failureAtStart);
            options.endpoint().ifPresent(builder::endpointOverride);
            return new OwnedSdkClient(
                    client(builder.region(region).credentialsProvider(credentials.provider())),
                    http,
                    credentials,
                    threads);
        } catch (RuntimeException | LinkageError none) {
            if (credentials != null) {
                credentials.close();
            }
            http.close();
            SdkEventLoopFactory.shutDown(threads, QUIET_PERIOD);
            throw none;
        }
    }

    private static SdkHttpClient credentialsHttpClient(AwsEnvironment environment, AwsOptions options) {
        EventLoopGroup threads = SdkEventLoopFactory.create();
        return new BlockingHttpClient(
                new ProxyRoutingHttpClient(
                        environment,
                        options.warnings(),
                        () -> NettyNioAsyncHttpClient.builder().eventLoopGroup(SdkEventLoopGroup.create(threads))),
                () -> SdkEventLoopFactory.shutDown(threads, QUIET_PERIOD));
    }

    private static Region region(AwsDestinationResolver destination, Optional<String> table, Duration timeout) {
        Optional<String> arnRegion = table.flatMap(AwsDestinationResolver::regionOfArn);
        AwsSetting found = destination.region().orElseGet(() -> instanceRegion(arnRegion, timeout));
        if (!DynamoConfig.isRegion(found.value())) {
            throw new RejectedException(DynamoConfig.invalidRegionMessage(found.value())
                    + "; see AWS_REGION, AWS_DEFAULT_REGION and the profile");
        }
        table.ifPresent(name -> AwsDestinationResolver.checkRegionOfArn(name, found));
        return Region.of(found.value());
    }

    private static AwsSetting instanceRegion(Optional<String> otherwise, Duration timeout) {
        Duration wait = otherwise.isEmpty()
                ? timeout
                : Collections.min(List.of(METADATA_TIMEOUT_WITH_ARN, timeout.dividedBy(2)));
        try {
            Region region = lookUp(
                    () -> new InstanceProfileRegionProvider().getRegion(),
                    wait,
                    none -> new RejectedException(missingRegionMessage()));
            return new AwsSetting("the region of this machine", region.id());
        } catch (RejectedException none) {
            return new AwsSetting("the ARN", otherwise.orElseThrow(() -> none));
        }
    }

    /** Returns the settings of a client, except for its region, credentials and endpoint. */
    static DynamoDbAsyncClientBuilder builder(int attempts, EventLoopGroup threads) {
        return DynamoDbAsyncClient.builder()
                .overrideConfiguration(all -> all.retryStrategy(SdkLockTable.retries(attempts)))
                // A completed response is only handed to another thread, so it needs no executor of its own.
                .asyncConfiguration(async ->
                        async.advancedOption(SdkAdvancedAsyncClientOption.FUTURE_COMPLETION_EXECUTOR, Runnable::run))
                .httpClientBuilder(connections(threads));
    }

    /** Returns the settings of a client's connections. */
    static NettyNioAsyncHttpClient.Builder connections(EventLoopGroup threads) {
        return NettyNioAsyncHttpClient.builder()
                .eventLoopGroup(SdkEventLoopGroup.create(threads))
                .connectionTimeout(CONNECT_TIMEOUT)
                .tlsNegotiationTimeout(HANDSHAKE_TIMEOUT)
                .connectionAcquisitionTimeout(HANDSHAKE_TIMEOUT)
                .connectionMaxIdleTime(KEEP_ALIVE)
                .maxConcurrency(MAX_CONNECTIONS)
                .tcpKeepAlive(true);
    }

    private static DynamoDbAsyncClient client(DynamoDbAsyncClientBuilder builder) {
        try {
            return builder.build();
        } catch (RuntimeException bad) {
            throw new RejectedException("the AWS SDK refuses a variable or the profile: " + bad.getMessage());
        }
    }

    private static URI endpoint(AwsSetting configured) {
        try {
            URI address = new URI(configured.value());
            DynamoConfig.checkEndpoint(address);
            return address;
        } catch (URISyntaxException | IllegalArgumentException bad) {
            throw new RejectedException(
                    "the endpoint that AWS_ENDPOINT_URL_DYNAMODB, AWS_ENDPOINT_URL or the profile names is not like"
                            + " https://HOST:PORT: " + configured);
        }
    }

    /** A lookup by the SDK in several sources. */
    private interface SettingLookup<T> {
        T find();
    }

    /**
     * Runs a lookup with a timeout.
     *
     * @param otherwise creates the exception for a lookup without a result, from its failure
     */
    private static <T> T lookUp(
            SettingLookup<T> lookup, Duration timeout, Function<Throwable, ClavigerException> otherwise) {
        CompletableFuture<T> result = new CompletableFuture<>();
        // The lookup needs its own thread, since the SDK's waiting can be neither limited nor interrupted.
        Thread thread = new Thread(
                () -> {
                    try {
                        result.complete(lookup.find());
                    } catch (RuntimeException | Error none) {
                        result.completeExceptionally(none);
                    }
                },
                "claviger-aws-settings");
        thread.setDaemon(true);
        thread.start();
        try {
            return result.get(Math.max(0, timeout.toNanos()), TimeUnit.NANOSECONDS);
        } catch (ExecutionException failed) {
            throw LinkageErrorFormatter.explain(failed)
                    .<ClavigerException>map(RejectedException::new)
                    .orElseGet(() -> otherwise.apply(Objects.requireNonNullElse(failed.getCause(), failed)));
        } catch (TimeoutException timedOut) {
            throw otherwise.apply(timedOut);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new UnavailableException("interrupted while looking for the settings of AWS");
        }
    }

    private static String missingRegionMessage() {
        return "no AWS region: set AWS_REGION, name a profile that has one, or give it: dynamodb:TABLE?region=… or, to"
                + " 'claviger table', --region";
    }

    @Override
    public void close() {
        client.close();
        credentials.close();
        SdkEventLoopFactory.shutDown(threads, QUIET_PERIOD);
    }
}
