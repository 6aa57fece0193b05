package io.claviger.server.admin;

import io.claviger.once.JobStatus;
import io.claviger.once.Occurrence;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** The jobs that a caller may see, each with its state and its last runs, for the console (SPEC O15). */
public final class JobStates {
    private final RecordScan records;

    record Listing(
            long timeMillis,
            int found,
            int overdue,
            int failed,
            int running,
            int ok,
            boolean complete,
            List<Job> jobs) {}

    record Job(
            String name,
            String state,
            @Nullable String schedule,
            @Nullable String zone,
            @Nullable Long expectedMillis,
            @Nullable Long overdueSinceMillis,
            @Nullable Long lastSuccessMillis,
            JobSearch.Run lastRun,
            List<JobSearch.Run> runs) {
        static Job of(JobStatus job, List<JobSearch.Run> runs) {
            return new Job(
                    job.name(),
                    job.state().word(),
                    job.occurrence().map(Occurrence::schedule).orElse(null),
                    job.occurrence().map(Occurrence::zone).orElse(null),
                    job.occurrence()
                            .map(Occurrence::expected)
                            .map(Instant::toEpochMilli)
                            .orElse(null),
                    job.overdueSince().map(Instant::toEpochMilli).orElse(null),
                    job.lastSuccess().map(Instant::toEpochMilli).orElse(null),
                    JobSearch.Run.of(job.lastRun()),
                    runs);
        }
    }

    JobStates(RecordScan records) {
        this.records = records;
    }

    /** Returns a page, from 1, of the jobs whose names begin with a prefix. */
    public CompletionStage<Object> page(String prefix, int page) {
        return JobScan.find(records, prefix, true, page * Console.PAGE)
                .thenCompose(found -> withRuns(found, (page - 1) * Console.PAGE));
    }

    /** Returns a list with one job, or an empty one. */
    public CompletionStage<Object> one(String name) {
        return JobScan.findOne(records, name).thenCompose(found -> withRuns(found, 0));
    }

    /** Returns the first jobs for which {@code once check} fails, without their runs. */
    public CompletionStage<Object> troubled() {
        return JobScan.find(records, "", false, Console.PAGE)
                .thenApply(found -> listing(
                        found,
                        found.first().stream()
                                .filter(job -> !job.isHealthy())
                                .map(job -> Job.of(job, List.of()))
                                .toList()));
    }

    /** Reads one job after the other, so that other clients get their turn in between. */
    private CompletionStage<Object> withRuns(JobScan.Found found, int skipped) {
        List<Job> jobs = new ArrayList<>();
        CompletionStage<Void> read = CompletableFuture.completedFuture(null);
        for (JobStatus job : found.first().stream().skip(skipped).toList()) {
            read = read.thenCompose(previous -> new RecentRuns(job).read(records))
                    .thenAccept(runs -> jobs.add(Job.of(job, runs)));
        }
        return read.thenApply(all -> listing(found, jobs));
    }

    private static Listing listing(JobScan.Found found, List<Job> jobs) {
        return new Listing(
                System.currentTimeMillis(),
                found.total(),
                found.count(JobStatus.State.OVERDUE),
                found.count(JobStatus.State.FAILED),
                found.count(JobStatus.State.RUNNING),
                found.count(JobStatus.State.OK),
                found.complete(),
                jobs);
    }
}
