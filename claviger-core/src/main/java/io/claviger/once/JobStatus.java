package io.claviger.once;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;

/** The answer to whether a job has run when it should (SPEC O11), from {@link JobRuns#check}. Immutable. */
public final class JobStatus {
    /** Puts overdue jobs first, then failed ones, and otherwise sorts by name. */
    public static final Comparator<JobStatus> TROUBLED_FIRST = Comparator.comparing(
                    (JobStatus job) -> job.isHealthy() ? State.OK : job.state())
            .thenComparing(JobStatus::name);

    /** The state of a job, which its newest run decides. */
    public enum State {
        /** A later run was due, or the attempt still runs after its time limit. */
        OVERDUE,
        /** The run has failed or was abandoned, and no attempt is running. Or it runs, but the two before it have failed. */
        FAILED,
        /** An attempt holds the lock. */
        RUNNING,
        /** The run has succeeded, and the next one is not due. */
        OK;

        /** Returns the name in lower case. */
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final RunRecord last;
    private final Optional<RunRecord> success;
    private final Optional<Instant> overdueSince;
    private final boolean keepsFailing;

    JobStatus(RunRecord last, Optional<RunRecord> success, Optional<Instant> overdueSince, boolean keepsFailing) {
        this.last = last;
        this.success = success;
        this.overdueSince = overdueSince;
        this.keepsFailing = keepsFailing;
    }

    /** Returns the name of the job. */
    public String name() {
        return last.run().name();
    }

    /** Returns the state. A job that has failed and is overdue too counts as overdue. */
    public State state() {
        if (overdueSince.isPresent()) {
            return State.OVERDUE;
        }
        return switch (last.run().state()) {
            case SUCCEEDED -> State.OK;
            case RUNNING -> keepsFailing ? State.FAILED : State.RUNNING;
            case FAILED, ABANDONED -> State.FAILED;
        };
    }

    /** Returns whether the job is neither overdue nor failed. */
    public boolean isHealthy() {
        return state() == State.OK || state() == State.RUNNING;
    }

    /** Returns the newest run, without its result. */
    public JobRun lastRun() {
        return last.run();
    }

    /** Returns the occurrence of the newest run, with a retention of zero; empty if the job is not periodic. */
    public Optional<Occurrence> occurrence() {
        return last.occurrence();
    }

    /** Returns the number of attempts that the host of the newest run has allowed, if it has recorded that. */
    public OptionalInt maxAttempts() {
        return last.maxAttempts() > 0 ? OptionalInt.of(last.maxAttempts()) : OptionalInt.empty();
    }

    /** Returns the end of the last successful run. */
    public Optional<Instant> lastSuccess() {
        return success.map(RunRecord::end);
    }

    /** Returns the length of the last attempt or, if that has not reported its end, of the last success. */
    public Optional<Duration> lastDuration() {
        return last.run()
                .duration()
                .or(() -> success.flatMap(record -> record.run().duration()));
    }

    /** Returns the time that an overdue job has missed. */
    public Optional<Instant> overdueSince() {
        return overdueSince;
    }

    /** Returns this status with a further demand: a healthy job is overdue unless it has succeeded within a time. */
    public JobStatus within(Duration time, Instant now) {
        Instant due = lastSuccess().map(end -> end.plus(time)).orElse(now);
        return isHealthy() && !due.isAfter(now) ? new JobStatus(last, success, Optional.of(due), keepsFailing) : this;
    }

    @Override
    public String toString() {
        return "JobStatus[" + name() + ", " + state().word() + "]";
    }
}
