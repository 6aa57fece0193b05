package io.claviger.spi;

import java.time.Duration;

/**
 * The subject of a watch. Its name has been checked.
 *
 * @param name the name of a lock, the key of a record, or a prefix
 * @param isPrefix whether all names that start with {@code name} are meant
 * @param pollEvery the interval between two queries, if the backend is polled
 */
public record WatchRequest(String name, boolean isPrefix, Duration pollEvery) {
    /** The default interval between two queries: 500 ms. */
    public static final Duration DEFAULT_POLL_EVERY = Duration.ofMillis(500);

    /** Creates a request with the default interval. */
    public WatchRequest(String name, boolean isPrefix) {
        this(name, isPrefix, DEFAULT_POLL_EVERY);
    }
}
