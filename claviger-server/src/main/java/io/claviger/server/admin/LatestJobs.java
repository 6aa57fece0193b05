package io.claviger.server.admin;

import io.claviger.engine.LockMachine;
import io.claviger.metrics.JobGaugeSelector;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The jobs and the stand-bys for the metrics. All scrapes share one scan, and take the previous result if it is slow. So the
 * other metrics do not depend on the number of runs, and a slow scan goes on for the next scrape. Thread-safe; never blocks.
 */
final class LatestJobs {
    /** How long a result is used, and how long a scan may take. */
    static final Duration MAX_AGE = Duration.ofMinutes(5);

    private static final Logger log = LoggerFactory.getLogger(LatestJobs.class);

    /** The result of a scan. */
    record Figures(JobGaugeSelector.SelectedJobs jobs, int standBys) {
        static Figures read(RecordScan records) {
            boolean hasWaiters = records.engine().query(LockMachine::waiterCount) > 0;
            JobGaugeSelector gauges = new JobGaugeSelector();
            JobScan.Scope scope = hasWaiters ? JobScan.Scope.WATCHED_WITH_STAND_BYS : JobScan.Scope.WATCHED;
            JobScan scan = new JobScan(records, scope, gauges::add).read("");
            gauges.addUnknown(scan.leftOut());
            return new Figures(
                    gauges.select(), scan.standBys() + (hasWaiters ? StandBys.ofLeaders(records.engine()) : 0));
        }
    }

    private record Result(Figures figures, long nanos) {}

    private final Duration patience;
    private CompletableFuture<?> scanning = CompletableFuture.completedFuture(null);
    private volatile Optional<Result> latest = Optional.empty();

    LatestJobs(Duration patience) {
        this.patience = patience;
    }

    /** Starts a scan unless one is running. The future completes at its end or after the patience, and never fails. */
    synchronized CompletableFuture<?> refresh(Supplier<CompletionStage<Figures>> scan) {
        if (scanning.isDone()) {
            scanning = scan.get()
                    .thenAccept(figures -> latest = Optional.of(new Result(figures, System.nanoTime())))
                    .whenComplete((done, failure) -> {
                        // A server that closes or resigns refuses queries.
                        if (failure != null && !(failure.getCause() instanceof RejectedExecutionException)) {
                            log.warn("Cannot read the jobs for the metrics: {}", String.valueOf(failure.getCause()));
                        }
                    })
                    .toCompletableFuture();
        }
        return scanning.handle((done, failure) -> true)
                .completeOnTimeout(false, patience.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Returns the newest result; empty without a recent one. */
    Optional<Figures> get() {
        return latest.filter(result -> System.nanoTime() - result.nanos() < MAX_AGE.toNanos())
                .map(Result::figures);
    }
}
