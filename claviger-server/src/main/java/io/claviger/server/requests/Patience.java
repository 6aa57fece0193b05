package io.claviger.server.requests;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Decides how long a call waits for the engine, before its client is told to repeat it. That is 3 s, or longer while the
 * engine works off a burst: repetitions would only make its queue longer. Thread-safe.
 */
final class Patience {
    private static final long USUAL_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** With the longest wait for a lock, a call stays below the 60 s of proxies. */
    private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(20);

    /** Only an answer after this time shows that a queue moves. A quick one may have needed no disk. */
    private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final LongSupplier nanoTime;
    private volatile long slowAnswerNanos;

    Patience(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.slowAnswerNanos = nanoTime.getAsLong();
    }

    /** Completes an answer with a substitute if the engine takes too long, and returns it. */
    <T> CompletableFuture<T> limit(CompletableFuture<T> answer, T substitute) {
        watch(answer, substitute, nanoTime.getAsLong(), USUAL_NANOS);
        return answer;
    }

    private <T> void watch(CompletableFuture<T> answer, T substitute, long beganNanos, long delayNanos) {
        var unused = answer.thenApply(value -> true)
                .completeOnTimeout(false, delayNanos, TimeUnit.NANOSECONDS)
                .thenAccept(isAnswered -> {
                    long leftNanos = leftNanos(beganNanos);
                    if (isAnswered) {
                        answered(beganNanos);
                    } else if (leftNanos > 0) {
                        watch(answer, substitute, beganNanos, leftNanos);
                    } else {
                        answer.complete(substitute);
                    }
                });
    }

    /** Notes that the engine has answered a call. */
    void answered(long beganNanos) {
        long now = nanoTime.getAsLong();
        if (now - beganNanos >= SLOW_NANOS) {
            slowAnswerNanos = now;
        }
    }

    /** Returns how long a call may still wait, unless the engine answers others meanwhile. */
    long leftNanos(long beganNanos) {
        long allowed = Math.min(MAX_NANOS, USUAL_NANOS + Math.max(0, slowAnswerNanos - beganNanos));
        return allowed - (nanoTime.getAsLong() - beganNanos);
    }
}
