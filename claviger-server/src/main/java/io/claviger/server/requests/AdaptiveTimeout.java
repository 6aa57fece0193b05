package io.claviger.server.requests;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Decides how long a call waits for the engine, before it times out and its client must retry. That is 3 s, or longer
 * while the engine works off a burst: retries would only make its queue longer. Thread-safe.
 */
final class AdaptiveTimeout {
    private static final long DEFAULT_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** With the longest wait for a lock, a call stays below the 60 s of proxies. */
    private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(20);

    /** Only a reply after this time shows that a queue moves. A quick one may have needed no disk. */
    private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final LongSupplier nanoTime;
    private volatile long slowReplyNanos;

    AdaptiveTimeout(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.slowReplyNanos = nanoTime.getAsLong();
    }

    /** Completes a future with a fallback value if the engine takes too long, and returns it. */
    <T> CompletableFuture<T> apply(CompletableFuture<T> result, T fallback) {
        scheduleCheck(result, fallback, nanoTime.getAsLong(), DEFAULT_NANOS);
        return result;
    }

    private <T> void scheduleCheck(CompletableFuture<T> result, T fallback, long beganNanos, long delayNanos) {
        var unused = result.thenApply(value -> true)
                .completeOnTimeout(false, delayNanos, TimeUnit.NANOSECONDS)
                .thenAccept(isCompleted -> {
                    long leftNanos = leftNanos(beganNanos);
                    if (isCompleted) {
                        recordReply(beganNanos);
                    } else if (leftNanos > 0) {
                        scheduleCheck(result, fallback, beganNanos, leftNanos);
                    } else {
                        result.complete(fallback);
                    }
                });
    }

    /** Records that the engine has replied to a call. */
    void recordReply(long beganNanos) {
        long now = nanoTime.getAsLong();
        if (now - beganNanos >= SLOW_NANOS) {
            slowReplyNanos = now;
        }
    }

    /** Returns how long a call may still wait, unless the engine replies to others meanwhile. */
    long leftNanos(long beganNanos) {
        long allowed = Math.min(MAX_NANOS, DEFAULT_NANOS + Math.max(0, slowReplyNanos - beganNanos));
        return allowed - (nanoTime.getAsLong() - beganNanos);
    }
}
