package io.claviger.once;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoField;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * A call in the last seconds of a period. Its scheduler may have meant the next period, and would not start the job again
 * (SPEC O45).
 *
 * @param time when the call began
 * @param next the start of the next period
 */
record EarlyStart(Instant time, Instant next) {
    /** Hosts whose starts are this close have the same schedule, which lies at the end of the period on purpose. */
    private static final Duration SAME_START = Duration.ofMinutes(1);

    /** A call this soon after a whole second is on time for a schedule such as 23:59:59. */
    private static final Duration ON_TIME = Duration.ofMillis(250);

    /** Returns empty unless a period of the calendar is about to end. */
    static Optional<EarlyStart> of(Occurrence current, Instant now) {
        return current.isScheduled()
                        || now.get(ChronoField.MILLI_OF_SECOND) < ON_TIME.toMillis()
                        || now.plus(CronTimetable.MAX_EARLY).isBefore(current.next())
                ? Optional.empty()
                : Optional.of(new EarlyStart(now, current.next()));
    }

    /** Returns whether the call belongs to the next period, given the finished run of the ending one. */
    boolean follows(JobRun finished) {
        return finished.started().isBefore(time.minus(SAME_START));
    }

    /** Waits for the next period, so that the task reads the same date as its key has. */
    void await(Instant now) throws InterruptedException {
        Duration left = Duration.between(now, next);
        TimeUnit.NANOSECONDS.sleep(Occurrence.min(left, CronTimetable.MAX_EARLY).toNanos());
    }
}
