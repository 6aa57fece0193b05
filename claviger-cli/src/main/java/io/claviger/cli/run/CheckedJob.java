package io.claviger.cli.run;

import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.backend.UserCallbacks;
import io.claviger.cli.command.ConnectionSettings;
import io.claviger.once.JobRuns;
import io.claviger.once.JobStartRecorder;
import io.claviger.once.JobStatus;
import io.claviger.once.Occurrence;
import io.claviger.once.Once;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicReference;

/** A job whose arguments {@link RunCommand#check} has accepted. Immutable. */
public final class CheckedJob {
    private final RunOncePlan plan;
    private final ConnectionSettings connection;

    CheckedJob(RunOncePlan plan, ConnectionSettings connection) {
        this.plan = plan;
        this.connection = connection;
    }

    /** Returns the settings with which the job connects. */
    public ConnectionSettings connection() {
        return connection;
    }

    /** Returns the number of attempts of all hosts together. */
    public int attempts() {
        return plan.attempts();
    }

    /** Returns whether one start can run the command several times. */
    public boolean repeats() {
        return plan.repetition().isWanted();
    }

    /**
     * Returns the words that follow the job's name in a list, with a comma before them.
     *
     * @param source says where the zone of a schedule comes from
     */
    public String describeNext(String source) {
        return plan.period()
                .map(RunOncePlan.Period::occurrence)
                .map(current -> describeNext(current, source))
                .orElse(", for the key " + plan.key());
    }

    private static String describeNext(Occurrence current, String source) {
        return current.isScheduled()
                ? ", next at "
                        + DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm 'UTC'", Locale.ROOT)
                                .format(current.next().atOffset(ZoneOffset.UTC))
                        + (", by the zone " + current.zone()).stripTrailing() + " " + source
                : ", per " + current.schedule();
    }

    /**
     * Makes the job's schedule known to the check of jobs. <b>Blocks</b> for its records.
     *
     * @return false if the job is overdue. A new schedule would end that alert, so it is not announced
     * @throws RejectedException if that has failed
     * @throws UnsupportedOperationException if the backend has no records
     */
    public boolean announce(LockClient client) {
        if (JobRuns.of(client)
                .check(plan.name(), Instant.now())
                .filter(known -> known.state() == JobStatus.State.OVERDUE)
                .isPresent()) {
            return false;
        }
        AtomicReference<String> warning = new AtomicReference<>("");
        Once job = plan.of(client).withLog((level, text) -> warning.set(text));
        UserCallbacks.join(JobStartRecorder.of(job).declared());
        if (!"".equals(warning.get())) {
            throw new RejectedException(String.valueOf(warning.get()));
        }
        return true;
    }
}
