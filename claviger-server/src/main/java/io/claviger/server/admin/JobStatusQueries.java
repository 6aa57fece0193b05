package io.claviger.server.admin;

import io.claviger.engine.RecordView;
import io.claviger.once.JobPause;
import io.claviger.once.JobStatus;
import io.claviger.once.JobStatusEvaluator;
import io.claviger.once.Occurrence;
import io.claviger.server.access.Caller;
import io.claviger.server.admin.JobRunsPage.Position;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Lists the jobs that a caller may see, each with its state and its last runs, for the console (SPEC O15). A caller
 * that stops waiting completes its future, so that the scan can end.
 */
public final class JobStatusQueries {
    /** On a page, the keys and hosts of one job's runs have at most this many characters. Older runs are left out. */
    static final int MAX_RUNS_LENGTH = Occurrence.KEPT_RUNS * 128;

    /** A job shows at most this many of its pauses. */
    private static final int MAX_PAUSES = 10;

    private final RecordScanScheduler scans;
    private final Caller caller;

    /** A muted job counts only as muted. */
    record Listing(
            long timeMillis,
            int found,
            int overdue,
            int failed,
            int running,
            int ok,
            int muted,
            boolean complete,
            List<Job> jobs,
            int failedUnwatched,
            int warned) {}

    record Job(
            String name,
            String state,
            @Nullable String schedule,
            @Nullable String zone,
            @Nullable Long expectedMillis,
            @Nullable Long overdueSinceMillis,
            @Nullable Long lastSuccessMillis,
            @Nullable Long mutedUntilMillis,
            @Nullable Double toleranceSeconds,
            @Nullable Double configuredToleranceSeconds,
            boolean watched,
            @Nullable String failure,
            List<String> warnings,
            int missedRuns,
            @Nullable String missed,
            @Nullable IdleStarts idleStarts,
            JobPageSearch.Run lastRun,
            List<JobPageSearch.Run> runs,
            @Nullable Position older,
            boolean paused,
            List<String> pauses,
            @Nullable WaitingStart waitingStart) {
        static Job of(JobStatus job, boolean watched, List<JobPageSearch.Run> runs, Optional<Position> older) {
            return new Job(
                    job.name(),
                    job.state().word(),
                    job.occurrence().map(Occurrence::schedule).orElse(null),
                    job.occurrence().map(Occurrence::zone).orElse(null),
                    millis(job.occurrence().map(Occurrence::expected)),
                    millis(job.overdueSince()),
                    millis(job.lastSuccess()),
                    millis(job.mutedUntil()),
                    job.occurrence()
                            .map(own -> own.tolerance().toMillis() / 1e3)
                            .orElse(null),
                    job.occurrence()
                            .flatMap(ConfiguredTolerance::of)
                            .map(time -> time.toMillis() / 1e3)
                            .orElse(null),
                    watched,
                    job.failure()
                            .or(() -> job.failedStart().flatMap(JobStatus.Start::failure))
                            .orElse(null),
                    job.warnings(),
                    job.missedCount(),
                    job.missedText().orElse(null),
                    job.idleStarts()
                            .map(idle -> new IdleStarts(
                                    idle.count(), idle.host(), idle.last().toEpochMilli()))
                            .orElse(null),
                    JobPageSearch.Run.of(job.lastRun(), job.reason()),
                    runs,
                    older.orElse(null),
                    job.isPaused(),
                    job.pauses().stream().limit(MAX_PAUSES).map(JobPause::text).toList(),
                    job.openStart()
                            .filter(start -> start.error().isEmpty())
                            .map(start ->
                                    new WaitingStart(start.host(), start.time().toEpochMilli()))
                            .orElse(null));
        }

        private static @Nullable Long millis(Optional<Instant> time) {
            return time.map(Instant::toEpochMilli).orElse(null);
        }
    }

    /** A start that has not got its lock. */
    record WaitingStart(String host, long timeMillis) {}

    record IdleStarts(int count, String host, long lastMillis) {}

    JobStatusQueries(RecordScanScheduler scans, Caller caller) {
        this.scans = scans;
        this.caller = caller;
    }

    /** Returns a page, from 1, of the jobs whose names begin with a prefix, and contain a text, or whose last hosts do. */
    public CompletableFuture<Object> page(String prefix, String text, JobFilter filter, int page) {
        return scans.submit(caller, new AllJobsScan(new JobListingWindow.Selection(prefix, text, filter)), page);
    }

    /** Returns a list with one job, or an empty one. The job has the runs before the one with a start and a key. */
    public CompletableFuture<Object> one(String name, long beforeMillis, String beforeKey) {
        return scans.submit(caller, new SingleJobScan(name, new Position(beforeMillis, beforeKey)), 1);
    }

    /** Returns the runs of all jobs within a time. */
    public CompletableFuture<Object> timeline(JobTimelineScan scan) {
        return scans.submit(caller, scan, 1);
    }

    /** Returns the first jobs for which {@code once check} fails, without their runs. */
    public CompletableFuture<Object> troubled() {
        return scans.submit(caller, new TroubledJobsScan(), 1);
    }

    private record AllJobsScan(JobListingWindow.Selection selection) implements RecordScanScheduler.Scan {
        @Override
        public IntFunction<Object> run(RecordScanner records) {
            JobListingWindow window = JobListingWindow.first(records, selection, JobStatusScanner.Scope.ALL);
            return page -> {
                JobDetailsReader details = new JobDetailsReader(records);
                window.names((page - 1) * AdminConsoleService.PAGE_SIZE, AdminConsoleService.PAGE_SIZE)
                        .forEach(name -> details.addWithRuns(name, Position.END, details::forPage));
                return details.listing(window);
            };
        }
    }

    private record TroubledJobsScan() implements RecordScanScheduler.Scan {
        @Override
        public IntFunction<Object> run(RecordScanner records) {
            JobListingWindow window =
                    JobListingWindow.first(records, JobListingWindow.Selection.ALL, JobStatusScanner.Scope.WATCHED);
            int troubled =
                    window.count(JobStatus.State.OVERDUE) + window.count(JobStatus.State.FAILED) + window.warned();
            JobDetailsReader details = new JobDetailsReader(records);
            window.names(0, Math.min(troubled, AdminConsoleService.PAGE_SIZE)).forEach(details::addIfTroubled);
            return page -> details.listing(window);
        }
    }

    private record SingleJobScan(String name, Position before) implements RecordScanScheduler.Scan {
        @Override
        public IntFunction<Object> run(RecordScanner records) {
            JobDetailsReader details = new JobDetailsReader(records);
            Optional<JobStatus> job = details.addWithRuns(name, before, UnaryOperator.identity());
            Optional<JobStatus.State> state =
                    job.filter(found -> found.mutedUntil().isEmpty()).map(JobStatus::state);
            return page -> new Listing(
                    System.currentTimeMillis(),
                    details.jobs.size(),
                    count(state, JobStatus.State.OVERDUE),
                    count(state, JobStatus.State.FAILED),
                    count(state, JobStatus.State.RUNNING),
                    count(state, JobStatus.State.OK),
                    job.flatMap(JobStatus::mutedUntil).isPresent() ? 1 : 0,
                    details.complete,
                    details.jobs,
                    details.jobs.stream().anyMatch(Job::watched) ? 0 : count(state, JobStatus.State.FAILED),
                    job.filter(found -> state.isPresent()
                                            && found.isHealthy()
                                            && !found.warnings().isEmpty())
                                    .isPresent()
                            ? 1
                            : 0);
        }

        private static int count(Optional<JobStatus.State> state, JobStatus.State counted) {
            return state.equals(Optional.of(counted)) ? 1 : 0;
        }
    }

    /** Reads the jobs of one response again, since a window has only their names. */
    private static final class JobDetailsReader {
        private final RecordScanner records;
        final List<Job> jobs = new ArrayList<>();
        boolean complete = true;

        JobDetailsReader(RecordScanner records) {
            this.records = records;
        }

        void addIfTroubled(String name) {
            status(name, JobStatusScanner.Scope.WATCHED, record -> {})
                    .map(JobStatusEvaluator::watchedStatus)
                    .filter(job -> job.needsAttention() || !job.warnings().isEmpty())
                    .ifPresent(job -> jobs.add(Job.of(job, true, List.of(), Optional.empty())));
        }

        Optional<JobStatus> addWithRuns(String name, Position before, UnaryOperator<List<JobPageSearch.Run>> shorten) {
            JobRunsPage runs = new JobRunsPage(name, before, records);
            return status(name, JobStatusScanner.Scope.ALL, runs::add).map(found -> {
                JobStatus job = found.watchedStatus();
                List<JobPageSearch.Run> shown = shorten.apply(runs.finish(found, job));
                jobs.add(Job.of(job, found.isWatched() || found.isKeyed(), shown, runs.older()));
                return job;
            });
        }

        private Optional<JobStatusEvaluator> status(
                String name, JobStatusScanner.Scope scope, Consumer<RecordView> runs) {
            List<JobStatusEvaluator> found = new ArrayList<>();
            JobStatusScanner scan = new JobStatusScanner(records, scope, found::add);
            records.visitJob(name, record -> {
                scan.add(record);
                runs.accept(record);
            });
            complete &= scan.finish().isComplete();
            return found.stream()
                    .filter(job -> job.watchedStatus().name().equals(name))
                    .findFirst();
        }

        /** Shortens the runs for a page of many jobs. Their reasons alone could exceed its limit. */
        List<JobPageSearch.Run> forPage(List<JobPageSearch.Run> all) {
            List<JobPageSearch.Run> runs =
                    all.stream().map(JobPageSearch.Run::withoutReason).toList();
            int length = 0;
            for (int i = 0; i < runs.size(); i++) {
                length += runs.get(i).key().length() + runs.get(i).host().length();
                if (length > MAX_RUNS_LENGTH) {
                    complete = false;
                    return List.copyOf(runs.subList(0, i));
                }
            }
            return runs;
        }

        Listing listing(JobListingWindow window) {
            return new Listing(
                    System.currentTimeMillis(),
                    window.found(),
                    window.count(JobStatus.State.OVERDUE),
                    window.count(JobStatus.State.FAILED),
                    window.count(JobStatus.State.RUNNING),
                    window.count(JobStatus.State.OK),
                    window.muted(),
                    complete && window.isComplete(),
                    jobs,
                    window.failedUnwatched(),
                    window.warned());
        }
    }
}
