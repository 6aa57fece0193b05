package io.claviger.dynamodb.aws;

import io.claviger.dynamodb.locks.DaemonThreadEventLoop;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;

/**
 * Keeps the SDK's refresh of credentials out of the thread that sends the renewals. The SDK refreshes in the background
 * only until the last minute of the credentials, and never for a {@code credential_process}. After that it blocks each
 * request, without a timeout. Thread-safe.
 */
final class BackgroundCredentialsProvider implements AwsCredentialsProvider {
    /** No provider of the SDK blocks while its credentials have this much time left. */
    private static final Duration SDK_BLOCKS_WITHIN = Duration.ofMinutes(2);

    /** Credentials with less time left could expire before their request arrives. */
    private static final Duration MARGIN = Duration.ofSeconds(5);

    private final AwsCredentialsProvider source;
    private final Duration timeout;
    private final Executor background = new DaemonThreadEventLoop();
    private volatile @Nullable AwsCredentials newest;

    /** The last refresh, and its result within the timeout. Guarded by this. */
    private CompletableFuture<?> refresh = CompletableFuture.completedFuture(null);

    private CompletableFuture<AwsCredentials> inTime = new CompletableFuture<>();

    /** @param timeout how long after the start of a refresh requests without valid credentials wait for it */
    BackgroundCredentialsProvider(AwsCredentialsProvider source, Duration timeout) {
        this.source = source;
        this.timeout = timeout;
    }

    /** Returns credentials. The first call has no timeout. A later failure is wrapped in a {@code CompletionException}. */
    @Override
    public AwsCredentials resolveCredentials() {
        AwsCredentials known = newest;
        if (known == null || lasts(known, SDK_BLOCKS_WITHIN)) {
            return fetch();
        }
        // A refresh that fails is repeated for the next request. Its failure counts only after the expiry.
        CompletableFuture<AwsCredentials> next = refreshed();
        return lasts(known, MARGIN) ? known : next.join();
    }

    private AwsCredentials fetch() {
        AwsCredentials fetched = source.resolveCredentials();
        newest = fetched;
        return fetched;
    }

    private synchronized CompletableFuture<AwsCredentials> refreshed() {
        if (refresh.isDone()) {
            CompletableFuture<AwsCredentials> started = CompletableFuture.supplyAsync(this::fetch, background);
            refresh = started;
            inTime = started.copy().orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS);
        }
        return inTime;
    }

    private static boolean lasts(AwsCredentials credentials, Duration time) {
        return credentials
                .expirationTime()
                .map(end -> end.isAfter(Instant.now().plus(time)))
                .orElse(true);
    }
}
