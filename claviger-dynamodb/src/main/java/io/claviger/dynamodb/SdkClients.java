package io.claviger.dynamodb;

import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.dynamodb.sdk.NoAnswer;
import io.claviger.dynamodb.sdk.NoCredentials;
import io.netty.channel.EventLoopGroup;
import java.net.URI;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.client.config.SdkAdvancedAsyncClientOption;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.http.nio.netty.NettyNioAsyncHttpClient;
import software.amazon.awssdk.http.nio.netty.SdkEventLoopGroup;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClientBuilder;

/**
 * An SDK client that Claviger opens itself, with the region and the credentials from the places where the tools of AWS
 * look for them.
 *
 * @param client the SDK client, which {@link #close} closes
 * @param credentials the source of the credentials
 * @param threads the network threads of the client. If the SDK created them, closing the client would wait two seconds
 *     for their end
 */
record SdkClients(DynamoDbAsyncClient client, DefaultCredentialsProvider credentials, EventLoopGroup threads)
        implements AutoCloseable {
    private static final Duration CONNECT = Duration.ofSeconds(1);

    /** Longer than the time between two renewals of most leases, so that a renewal seldom needs a new connection. */
    private static final Duration KEEP_ALIVE = Duration.ofMinutes(2);

    private static final int CONNECTIONS = 200;
    private static final long QUIET_MILLIS = 200;
    private static final long CLOSE_MILLIS = 2_000;

    /**
     * Opens a client.
     *
     * <p><b>Blocks</b> until region and credentials are found, up to the limit. The last places to look are in the
     * network of Amazon's machines. On other machines they may not answer at all.
     *
     * @param endpoint empty = the endpoint from the environment, from the profile or of the region
     * @param attempts how many times a request is sent at most; with its default settings for DynamoDB, the SDK retries
     *     for up to a minute
     * @param limit the timeout for region and credentials
     * @throws RejectedException if the region or the credentials are missing
     */
    static SdkClients open(Optional<String> region, Optional<URI> endpoint, int attempts, Duration limit) {
        // This loads much of the SDK. If many programs start at once, it takes seconds, which do not count towards the
        // limit.
        EventLoopGroup threads = NetworkThreads.create();
        DynamoDbAsyncClientBuilder builder = builder(attempts, threads);
        long end = System.nanoTime() + limit.toNanos();
        DefaultCredentialsProvider credentials = DefaultCredentialsProvider.builder()
                .asyncCredentialUpdateEnabled(true)
                .build();
        try {
            builder.region(region(region, end)).credentialsProvider(credentials);
            found(credentials::resolveCredentials, end, NoCredentials::line);
            endpoint.ifPresent(builder::endpointOverride);
            return new SdkClients(client(builder), credentials, threads);
        } catch (RuntimeException none) {
            close(credentials, threads);
            throw none;
        }
    }

    private static Region region(Optional<String> region, long end) {
        Region found = found(() -> region.map(Region::of).orElseGet(SdkClients::region), end, none -> noRegion());
        if (!DynamoConfig.isRegion(found.id())) {
            throw new RejectedException(DynamoConfig.noRegion(found.id()) + "; see " + RegionSearch.PLACES);
        }
        return found;
    }

    /** Returns the settings of a client, except for its region, credentials and endpoint. */
    static DynamoDbAsyncClientBuilder builder(int attempts, EventLoopGroup threads) {
        return DynamoDbAsyncClient.builder()
                .overrideConfiguration(all -> all.retryStrategy(AwsRetryStrategy.standardRetryStrategy().toBuilder()
                        .maxAttempts(attempts)
                        .retryOnException(NoAnswer::isOfNetty)
                        .build()))
                // A completed answer is only handed to another thread, so it needs no executor of its own.
                .asyncConfiguration(async ->
                        async.advancedOption(SdkAdvancedAsyncClientOption.FUTURE_COMPLETION_EXECUTOR, Runnable::run))
                .httpClientBuilder(connections(threads));
    }

    /** Returns the settings of a client's connections. */
    static NettyNioAsyncHttpClient.Builder connections(EventLoopGroup threads) {
        return NettyNioAsyncHttpClient.builder()
                .eventLoopGroup(SdkEventLoopGroup.create(threads))
                .connectionTimeout(CONNECT)
                .connectionMaxIdleTime(KEEP_ALIVE)
                .maxConcurrency(CONNECTIONS)
                .tcpKeepAlive(true);
    }

    /** Builds the client. An endpoint of the caller was checked before; one that the SDK has found is checked here. */
    private static DynamoDbAsyncClient client(DynamoDbAsyncClientBuilder builder) {
        DynamoDbAsyncClient client;
        try {
            client = builder.build();
        } catch (RuntimeException bad) {
            throw badEndpoint(bad);
        }
        try {
            client.serviceClientConfiguration().endpointOverride().ifPresent(DynamoConfig::checkEndpoint);
        } catch (IllegalArgumentException bad) {
            client.close();
            throw badEndpoint(bad);
        }
        return client;
    }

    private static RejectedException badEndpoint(RuntimeException bad) {
        Throwable root = bad.getCause() == null ? bad : bad.getCause();
        return new RejectedException(
                "the endpoint that AWS_ENDPOINT_URL_DYNAMODB, AWS_ENDPOINT_URL or the profile names is not like"
                        + " https://HOST:PORT: " + root.getMessage());
    }

    /** A search of the SDK in several places. */
    private interface Search<T> {
        T look();
    }

    /**
     * Runs a search with a timeout.
     *
     * @param otherwise creates the message for a search without a result, from its failure
     */
    private static <T> T found(Search<T> search, long end, Function<Throwable, String> otherwise) {
        CompletableFuture<T> answer = new CompletableFuture<>();
        // The search needs its own thread, since the SDK's waiting can be neither limited nor interrupted.
        Thread looking = new Thread(
                () -> {
                    try {
                        answer.complete(search.look());
                    } catch (RuntimeException none) {
                        answer.completeExceptionally(none);
                    }
                },
                "claviger-aws-settings");
        looking.setDaemon(true);
        looking.start();
        try {
            return answer.get(Math.max(0, end - System.nanoTime()), TimeUnit.NANOSECONDS);
        } catch (ExecutionException failed) {
            Throwable why = Objects.requireNonNullElse(failed.getCause(), failed);
            String line = otherwise.apply(why);
            throw new RejectedException(why instanceof SdkClientException ? line : line + " (" + why + ")");
        } catch (TimeoutException late) {
            throw new RejectedException(otherwise.apply(late));
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new UnavailableException("interrupted while looking for the settings of AWS");
        }
    }

    private static Region region() {
        return RegionSearch.ofEnvironment().region();
    }

    private static String noRegion() {
        return "no AWS region: set AWS_REGION, name a profile that has one, or give it: dynamodb:TABLE?region=… or, to"
                + " 'claviger table', --region";
    }

    @Override
    public void close() {
        client.close();
        close(credentials, threads);
    }

    private static void close(DefaultCredentialsProvider credentials, EventLoopGroup threads) {
        credentials.close();
        // Do not wait here: the caller may run on one of these threads. Open connections have 2 s to close.
        threads.shutdownGracefully(QUIET_MILLIS, CLOSE_MILLIS, TimeUnit.MILLISECONDS);
    }
}
