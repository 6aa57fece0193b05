package io.claviger.dynamodb.locks;

import io.claviger.backend.UserCallbacks;
import io.claviger.spi.TimeSource;
import java.util.HashMap;
import java.util.Map;

/**
 * Forwards a client's warnings to its listener, at a limited rate. A cause that concerns many leases, or keeps
 * returning, is reported once a minute. Thread-safe.
 */
final class WarningRateLimiter {
    private static final long REPEAT_INTERVAL_NANOS = 60_000_000_000L;

    /** The maximum number of warnings in that time. */
    private static final int MAX_RECENT = 100;

    private final DynamoSettings settings;
    private final TimeSource time;

    /** The time at which each cause was reported. Guarded by itself. */
    private final Map<String, Long> recent = new HashMap<>();

    WarningRateLimiter(DynamoSettings settings, TimeSource time) {
        this.settings = settings;
        this.time = time;
    }

    void warn(String cause, String text) {
        long now = time.nanoTime();
        synchronized (recent) {
            recent.values().removeIf(reportedNanos -> now - reportedNanos >= REPEAT_INTERVAL_NANOS);
            if (recent.size() >= MAX_RECENT || recent.putIfAbsent(cause, now) != null) {
                return;
            }
        }
        UserCallbacks.run(settings.executor(), () -> settings.warnings().accept(text));
    }
}
