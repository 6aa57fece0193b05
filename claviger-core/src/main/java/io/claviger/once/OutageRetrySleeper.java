package io.claviger.once;

import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.BiConsumer;

/** Blocks the thread of one start between its retries, as {@link OutageRetryPolicy} decides. */
final class OutageRetrySleeper {
    private final String job;
    private final OutageRetryPolicy policy;
    private final TimeSource time;
    private final BiConsumer<System.Logger.Level, String> log;
    private final long startNanos;
    private boolean isLogged;

    OutageRetrySleeper(
            String job, JobStartRecorder start, TimeSource time, BiConsumer<System.Logger.Level, String> log) {
        this.job = job;
        this.policy = new OutageRetryPolicy(start.untilNext());
        this.time = time;
        this.log = log;
        this.startNanos = time.nanoTime();
    }

    /** <b>Blocks</b> until the next retry. Returns false at once if the start must give up. */
    boolean backOffAfter(RuntimeException failure) throws InterruptedException {
        Optional<Duration> backoff = OutageRetryPolicy.isTransient(failure)
                ? policy.nextBackoff(Duration.ofNanos(time.nanoTime() - startNanos))
                : Optional.empty();
        if (backoff.isEmpty()) {
            return false;
        }
        CountDownLatch elapsed = new CountDownLatch(1);
        var unused = time.schedule(elapsed::countDown, backoff.get().toNanos());
        log.accept(
                isLogged ? System.Logger.Level.DEBUG : System.Logger.Level.WARNING,
                "the job " + job + " has not started, and keeps trying: " + failure.getMessage());
        isLogged = true;
        elapsed.await();
        return true;
    }
}
