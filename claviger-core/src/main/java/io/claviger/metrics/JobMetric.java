package io.claviger.metrics;

import io.claviger.once.JobStatus;
import java.time.Duration;
import java.time.Instant;

/**
 * The gauges of a job, which the server, the command line and Micrometer share (SPEC O14).
 *
 * <p>Internal; may change in any release.
 */
public enum JobMetric {
    OVERDUE(
            "claviger.job.overdue",
            "1 if a run of the job was due and has not started, or the job hangs; 0 if it is muted"),
    FAILED(
            "claviger.job.failed",
            "1 if the newest start or run of the job has failed, or it runs after two failed ones; 0 if it is muted"),
    FAILED_ONCE(
            "claviger.job.failed.once",
            "1 if the job has failed, but only in one run, and the next one follows within an hour"),
    WARNING(
            "claviger.job.warning",
            "1 if the job is healthy, but one of its hosts is not, or two schedules alternate; 0 if it is muted"),
    MISSED_RUNS(
            "claviger.job.missed.runs",
            "The runs before the newest one that were missed or have failed, for as long as runs are kept"),
    MUTED("claviger.job.muted", "1 while the job is muted"),
    LAST_SUCCESS("claviger.job.last.success.timestamp.seconds", "The end of the last successful run; 0 without one"),
    LAST_DURATION("claviger.job.last.duration.seconds", "The length of the last attempt that has ended");

    /** The label with the name of the job. */
    public static final String LABEL = "name";

    /** The gauges that count the jobs without gauges of their own. */
    public enum OmittedJobsMetric {
        OMITTED(
                "claviger.jobs.omitted",
                "Periodic jobs without metrics, beyond the first " + JobGaugeSelector.MAX_SLOTS),
        OMITTED_TROUBLED("claviger.jobs.omitted.troubled", "Overdue and failed jobs without metrics");

        private final String meter;
        private final String description;

        OmittedJobsMetric(String meter, String description) {
            this.meter = meter;
            this.description = description;
        }

        /** Returns the name in Micrometer. */
        public String meter() {
            return meter;
        }

        /** Returns the help text. */
        public String description() {
            return description;
        }

        /** Returns the value for a selection of jobs. */
        public double of(JobGaugeSelector.SelectedJobs jobs) {
            return this == OMITTED ? jobs.omitted() : jobs.omittedTroubled();
        }
    }

    private final String meter;
    private final String description;

    JobMetric(String meter, String description) {
        this.meter = meter;
        this.description = description;
    }

    /** Returns the name in Micrometer. Prometheus has underscores for its dots. */
    public String meter() {
        return meter;
    }

    /** Returns the help text. */
    public String description() {
        return description;
    }

    /** Returns the value for a job. */
    public double of(JobStatus job) {
        return switch (this) {
            case OVERDUE -> job.needsAttention() && job.state() == JobStatus.State.OVERDUE ? 1 : 0;
            case FAILED -> job.needsAttention() && job.state() == JobStatus.State.FAILED ? 1 : 0;
            case FAILED_ONCE -> job.needsAttention() && !job.isCritical() ? 1 : 0;
            case WARNING ->
                job.isHealthy() && job.mutedUntil().isEmpty() && !job.warnings().isEmpty() ? 1 : 0;
            case MISSED_RUNS -> job.missedCount();
            case MUTED -> job.mutedUntil().isPresent() ? 1 : 0;
            case LAST_SUCCESS -> job.lastSuccess().orElse(Instant.EPOCH).toEpochMilli() / 1e3;
            case LAST_DURATION -> job.lastDuration().orElse(Duration.ZERO).toMillis() / 1e3;
        };
    }
}
