package io.claviger.once;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * The gauges of a job, which the server, the command line and Micrometer share (SPEC O14).
 *
 * <p>Internal; may change in any release.
 */
public enum JobMetric {
    OVERDUE("claviger.job.overdue", "1 if a run of the job was due and has not started, or the job hangs"),
    FAILED("claviger.job.failed", "1 if the newest run of the job has failed, or it runs after two failed ones"),
    LAST_SUCCESS("claviger.job.last.success.timestamp.seconds", "The end of the last successful run; 0 without one"),
    LAST_DURATION("claviger.job.last.duration.seconds", "The length of the last attempt that has ended");

    /** The number of jobs that have gauges. */
    public static final int MAX_JOBS = 1_000;

    /** The label with the name of the job. */
    public static final String LABEL = "name";

    /** The name of the gauge that counts the other jobs. */
    public static final String OMITTED = "claviger.jobs.omitted";

    /** The description of that gauge. */
    public static final String OMITTED_DESCRIPTION = "Periodic jobs without metrics, beyond the first " + MAX_JOBS;

    private final String meter;
    private final String description;

    JobMetric(String meter, String description) {
        this.meter = meter;
        this.description = description;
    }

    /** Returns the jobs that get gauges. Troubled jobs come first, so that the limit hides no alert. */
    public static List<JobStatus> listed(List<JobStatus> jobs) {
        return jobs.stream().sorted(JobStatus.TROUBLED_FIRST).limit(MAX_JOBS).toList();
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
            case OVERDUE -> job.state() == JobStatus.State.OVERDUE ? 1 : 0;
            case FAILED -> job.state() == JobStatus.State.FAILED ? 1 : 0;
            case LAST_SUCCESS -> job.lastSuccess().orElse(Instant.EPOCH).toEpochMilli() / 1e3;
            case LAST_DURATION -> job.lastDuration().orElse(Duration.ZERO).toMillis() / 1e3;
        };
    }
}
