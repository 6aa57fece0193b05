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
 * Caches the states of jobs and the number of stand-bys for the metrics. All scrapes share one scan, and use the
 * previous result if it is slow. So the other metrics do not depend on the number of runs, and a slow scan goes on for
 * the next scrape. Thread-safe; never blocks.
 */
final class JobMetricsCache {
    /** How long a result is used, and how long a scan may take. */
    static final Duration MAX_AGE = Duration.ofMinutes(5);

    private static final Logger log = LoggerFactory.getLogger(JobMetricsCache.class);

    /** The result of a scan. */
    record JobStats(JobGaugeSelector.SelectedJobs jobs, int standBys) {
        static JobStats read(RecordScanner records) {
            boolean hasWaiters = records.engine().query(LockMachine::waiterCount) > 0;
            JobGaugeSelector gauges = new JobGaugeSelector();
            JobStatusScanner.Scope scope =
                    hasWaiters ? JobStatusScanner.Scope.WATCHED_WITH_STAND_BYS : JobStatusScanner.Scope.WATCHED;
            JobStatusScanner scan =
                    new JobStatusScanner(records, scope, job -> gauges.add(job.watchedStatus())).read("");
            gauges.addUnknown(scan.omitted());
            return new JobStats(
                    gauges.select(),
                    scan.standBys() + (hasWaiters ? StandByWaiterCounter.ofLeaders(records.engine()) : 0));
        }
    }

    private record CachedStats(JobStats stats, long nanos) {}

    private final Duration timeout;
    private CompletableFuture<?> scanning = CompletableFuture.completedFuture(null);
    private volatile Optional<CachedStats> latest = Optional.empty();

    JobMetricsCache(Duration timeout) {
        this.timeout = timeout;
    }

    /** Starts a scan unless one is running. The future completes at its end or after the timeout, and never fails. */
    synchronized CompletableFuture<?> refresh(Supplier<CompletionStage<JobStats>> scan) {
        if (scanning.isDone()) {
            scanning = scan.get()
                    .thenAccept(stats -> latest = Optional.of(new CachedStats(stats, System.nanoTime())))
                    .whenComplete((done, failure) -> {
                        // A server that closes or steps down refuses queries.
                        if (failure != null && !(failure.getCause() instanceof RejectedExecutionException)) {
                            log.warn("Cannot read the jobs for the metrics: {}", String.valueOf(failure.getCause()));
                        }
                    })
                    .toCompletableFuture();
        }
        return scanning.handle((done, failure) -> true)
                .completeOnTimeout(false, timeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Returns the newest result; empty without a recent one. */
    Optional<JobStats> get() {
        return latest.filter(result -> System.nanoTime() - result.nanos() < MAX_AGE.toNanos())
                .map(CachedStats::stats);
    }
}
