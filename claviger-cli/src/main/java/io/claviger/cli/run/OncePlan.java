package io.claviger.cli.run;

import io.claviger.ClavigerException;
import io.claviger.LockClient;
import io.claviger.once.CalendarPeriod;
import io.claviger.once.JobRun;
import io.claviger.once.JobRuns;
import io.claviger.once.Once;
import java.time.Clock;
import java.time.ZonedDateTime;
import java.util.Optional;

/**
 * A run-once job with the key that it had at the start of the command.
 *
 * @param period the source of the key; empty if the user has chosen the key
 */
record OncePlan(String name, String key, Optional<Period> period, int attempts) {
    /** The period of the calendar that contains the start of the command. */
    record Period(CalendarPeriod unit, ZonedDateTime start) {
        String key() {
            return unit.keyAt(start);
        }
    }

    /**
     * Returns the job of a client.
     *
     * @throws UnsupportedOperationException if the backend has no records
     */
    Once of(LockClient client) {
        return period.map(current -> client.oncePer(name, current.unit())
                        .withClock(Clock.fixed(
                                current.start().toInstant(), current.start().getZone()))
                        .withCurrentKey()
                        .withClock(Clock.systemUTC()))
                .orElseGet(() -> client.once(name, key))
                .withAttempts(attempts);
    }

    /** Returns whether the job is known to have succeeded. <b>Blocks</b> for the record, and needs no lock. */
    boolean hasSucceeded(LockClient client) {
        try {
            return JobRuns.of(client)
                    .get(name, key)
                    .filter(run -> run.state() == JobRun.State.SUCCEEDED)
                    .isPresent();
        } catch (ClavigerException unknown) {
            return false;
        }
    }
}
