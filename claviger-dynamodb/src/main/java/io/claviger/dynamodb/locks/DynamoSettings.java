package io.claviger.dynamodb.locks;

import io.claviger.spi.WatchRequest;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * The settings of one client.
 *
 * @param label the client's label, which people read beside its locks
 * @param leaseNanos the default lease of a lock
 * @param requestsPerSecond the limit of requests for one name while the client waits
 * @param executor runs listeners and dependent stages
 * @param prefixWatchInterval the interval between two polls of a prefix watch
 * @param warnings gets the problems of renewals and watches, which have no caller that could be notified
 */
public record DynamoSettings(
        String label,
        long leaseNanos,
        double requestsPerSecond,
        Executor executor,
        Duration prefixWatchInterval,
        Consumer<String> warnings) {
    /** Creates settings that drop the warnings, with the default interval for prefix watches. */
    public DynamoSettings(String label, long leaseNanos, double requestsPerSecond, Executor executor) {
        this(label, leaseNanos, requestsPerSecond, executor, WatchRequest.DEFAULT_POLL_EVERY, warning -> {});
    }

    /** Returns a request with the interval of these settings. */
    WatchRequest withPollInterval(WatchRequest request) {
        return request.isPrefix() ? new WatchRequest(request.name(), true, prefixWatchInterval) : request;
    }
}
