package io.claviger.cli.run;

import io.claviger.ClavigerException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.backend.UserCallbacks;
import io.claviger.cli.output.Terminal;
import io.claviger.cli.output.TerminalText;
import io.claviger.once.JobRun;
import io.claviger.once.JobStartRecorder;
import io.claviger.once.Once;
import io.claviger.once.OutageRetryPolicy;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One invocation of a run-once job. It records itself for {@code once check}, and reports to the user why the command does not run.
 * Several threads may use it, one after the other. */
final class JobInvocation {
    private record ConnectedJob(Once job, JobStartRecorder start) {}

    private final RunOncePlan plan;
    private final Optional<OutageRetryPolicy> outage;
    private final Consumer<String> reporter;
    private final long startNanos = System.nanoTime();
    private volatile @Nullable ConnectedJob connected;

    /** @param hasOwnLimit whether an option specifies how long the command may take to get its lock */
    JobInvocation(RunOncePlan plan, boolean hasOwnLimit, Consumer<String> reporter) {
        this.plan = plan;
        this.outage = plan.period()
                .filter(period -> !hasOwnLimit)
                .map(period -> new OutageRetryPolicy(Optional.of(
                        Duration.between(period.start(), period.occurrence().next()))));
        this.reporter = reporter;
    }

    RunOncePlan plan() {
        return plan;
    }

    /** Makes the job known, without waiting for that. Call it before each request for the lock, with the same client. */
    void begin(LockClient client) {
        ConnectedJob known = Objects.requireNonNullElseGet(connected, () -> on(client));
        connected = known;
        known.start().begun();
    }

    private ConnectedJob on(LockClient client) {
        Once job = plan.of(client).withLog(this::log);
        return new ConnectedJob(
                job,
                plan.period()
                        .map(period -> JobStartRecorder.of(job, period.start()))
                        .orElseGet(() -> JobStartRecorder.of(job)));
    }

    /** Prints only warnings, because cron mails all output. */
    private void log(System.Logger.Level level, String text) {
        if (level == System.Logger.Level.WARNING) {
            reporter.accept("WARNING: " + TerminalText.of(text));
        }
    }

    /** Returns the job, after {@link #begin}. It is always the same object, which knows the attempts that it has not begun. */
    Once job() {
        return Objects.requireNonNull(connected).job();
    }

    private JobStartRecorder start() {
        return Objects.requireNonNull(connected).start();
    }

    /** Returns whether this start keeps trying in an outage: it is periodic, and has neither a limit nor a terminal. */
    boolean retriesInOutage() {
        return outage.isPresent() && !Terminal.isInteractive();
    }

    /** Returns the backoff before the next retry in an outage; empty if it has lasted too long. */
    Optional<Duration> outageBackoff() {
        return outage.flatMap(rules -> rules.nextBackoff(Duration.ofNanos(System.nanoTime() - startNanos)));
    }

    /** Records that the command could not start. <b>Blocks</b> for 10 s at most. */
    void failed(LockClient client, String why, int status) {
        UserCallbacks.join(on(client).start().failed(why, status));
    }

    /** Records that the lock was not granted. <b>Blocks</b> for 20 s at most. */
    void gaveUp() {
        UserCallbacks.join(start().gaveUp());
    }

    /** Returns the success of the key, if that is known. <b>Blocks</b> for the record, and needs no lock. */
    Optional<JobRun> findSuccess() {
        try {
            return UserCallbacks.join(job().findSuccess()).map(Once.Done::run);
        } catch (ClavigerException unknown) {
            return Optional.empty();
        }
    }

    /** Reports why the command does not run: at a terminal, or far from the schedule. Only the latter is counted. */
    void foundSuccess(JobRun success, Optional<Lease> lease) {
        boolean isManual = Terminal.isInteractive();
        boolean offSchedule = start().isOffSchedule(success);
        if (isManual || offSchedule) {
            reporter.accept("not started: " + TerminalText.of(start().whyIdle(success))
                    + ". To run it once more, add --again"
                    + (isManual ? "" : ". If a scheduler has started it, give --once-per the same schedule and zone"));
        }
        if (offSchedule && !isManual) {
            lease.ifPresent(held -> UserCallbacks.join(start().idled(held)));
        }
    }
}
