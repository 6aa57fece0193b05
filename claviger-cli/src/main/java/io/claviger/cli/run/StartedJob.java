package io.claviger.cli.run;

import io.claviger.ClavigerException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.backend.UserCallbacks;
import io.claviger.cli.output.Terminal;
import io.claviger.cli.output.TerminalText;
import io.claviger.once.JobRun;
import io.claviger.once.JobStart;
import io.claviger.once.Once;
import io.claviger.once.Outage;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** This start of a run-once job. It tells the check about itself, and the user why it does nothing.
 * Several threads may use it, one after the other. */
final class StartedJob {
    private record Connected(Once job, JobStart start) {}

    private final OncePlan plan;
    private final Optional<Outage> outage;
    private final Consumer<String> say;
    private final long startNanos = System.nanoTime();
    private volatile @Nullable Connected connected;

    /** @param hasOwnLimit whether an option says how long the command may take to get its lock */
    StartedJob(OncePlan plan, boolean hasOwnLimit, Consumer<String> say) {
        this.plan = plan;
        this.outage = plan.period()
                .filter(period -> !hasOwnLimit)
                .map(period -> new Outage(Optional.of(
                        Duration.between(period.start(), period.occurrence().next()))));
        this.say = say;
    }

    OncePlan plan() {
        return plan;
    }

    /** Makes the job known, without waiting for that. Call it before each request for the lock, with the same client. */
    void begin(LockClient client) {
        Connected known = Objects.requireNonNullElseGet(connected, () -> on(client));
        connected = known;
        known.start().begun();
    }

    private Connected on(LockClient client) {
        Once job = plan.of(client).withLog(this::log);
        return new Connected(
                job,
                plan.period().map(period -> JobStart.of(job, period.start())).orElseGet(() -> JobStart.of(job)));
    }

    /** Prints only warnings, because cron mails all output. */
    private void log(System.Logger.Level level, String text) {
        if (level == System.Logger.Level.WARNING) {
            say.accept("WARNING: " + TerminalText.of(text));
        }
    }

    /** Returns the job, after {@link #begin}. It is always the same object, which knows the attempts that it has not begun. */
    Once job() {
        return Objects.requireNonNull(connected).job();
    }

    private JobStart start() {
        return Objects.requireNonNull(connected).start();
    }

    /** Returns whether this start keeps trying in an outage: it is periodic, and has neither a limit nor a terminal. */
    boolean outlastsOutages() {
        return outage.isPresent() && !Terminal.isInteractive();
    }

    /** Returns the pause before the next try in an outage; empty if it has lasted too long. */
    Optional<Duration> pauseInOutage() {
        return outage.flatMap(rules -> rules.pause(Duration.ofNanos(System.nanoTime() - startNanos)));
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

    /** Says why the command does not run: at a terminal, or far from the schedule. Only the latter is counted. */
    void foundSuccess(JobRun success, Optional<Lease> lease) {
        boolean byHand = Terminal.isInteractive();
        boolean offSchedule = start().isOffSchedule(success);
        if (byHand || offSchedule) {
            say.accept("not started: " + TerminalText.of(start().whyIdle(success))
                    + ". To run it once more, add --again"
                    + (byHand ? "" : ". If a scheduler has started it, give --once-per the same schedule and zone"));
        }
        if (offSchedule && !byHand) {
            lease.ifPresent(held -> UserCallbacks.join(start().idled(held)));
        }
    }
}
