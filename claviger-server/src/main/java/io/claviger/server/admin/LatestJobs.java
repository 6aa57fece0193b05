package io.claviger.server.admin;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The jobs for the metrics. All scrapes share one scan, and take the previous result if it is slow. So the other metrics do
 * not depend on the number of runs. Thread-safe; never blocks.
 */
final class LatestJobs {
    private static final Duration MAX_AGE = Duration.ofMinutes(5);

    private record Result(JobScan.Found jobs, long nanos) {}

    private final Duration patience;
    private CompletableFuture<?> scanning = CompletableFuture.completedFuture(null);
    private volatile Optional<Result> latest = Optional.empty();

    LatestJobs(Duration patience) {
        this.patience = patience;
    }

    /** Starts a scan unless one is running. The future never fails, and is empty without a recent result. */
    synchronized CompletableFuture<Optional<JobScan.Found>> get(Supplier<CompletionStage<JobScan.Found>> scan) {
        if (scanning.isDone()) {
            scanning = scan.get()
                    .thenAccept(jobs -> latest = Optional.of(new Result(jobs, System.nanoTime())))
                    .toCompletableFuture();
        }
        return scanning.copy()
                .orTimeout(patience.toNanos(), TimeUnit.NANOSECONDS)
                .handle((done, late) -> latest.filter(result -> System.nanoTime() - result.nanos() < MAX_AGE.toNanos())
                        .map(Result::jobs));
    }
}
