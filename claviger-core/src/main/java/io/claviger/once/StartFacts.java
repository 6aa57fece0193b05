package io.claviger.once;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The facts about a start of a periodic job that only the command line knows. Immutable.
 *
 * <p>Internal; may change in any release.
 *
 * @param earlier the occurrences that the start makes up if they were missed (SPEC O49), the oldest first
 * @param cron present if the cron of this host has started the line. Such a start is due (O52)
 * @param offSchedule present if that start fits no time of its schedule, so that the zone must be wrong
 */
public record StartFacts(List<Occurrence> earlier, Optional<OwnCron> cron, Optional<OffSchedule> offSchedule) {
    /** The facts of any other caller. */
    public static final StartFacts NONE = new StartFacts(List.of(), Optional.empty(), Optional.empty());

    /**
     * The cron that has started a line.
     *
     * @param previousTime returns the time for which it has planned the line before. It may block briefly
     */
    public record OwnCron(String host, Supplier<Instant> previousTime) {}

    /**
     * A start that is due, but fits no time of its schedule.
     *
     * @param own an occurrence for the minute of the start
     * @param earliest the earliest time for which cron may have planned it
     */
    public record OffSchedule(Occurrence own, Instant earliest) {}

    /** Thrown if such a start finds the finished run of another host, which may or may not be its own. The message names that run. */
    public static final class OffScheduleException extends IllegalStateException {
        private static final long serialVersionUID = 1L;

        OffScheduleException(JobRun finished) {
            super("the run of " + finished.key() + " on " + finished.host());
        }
    }

    /** Returns whether a run was made by the host whose cron has started this line again. */
    boolean isOfSameCron(JobRun run) {
        return cron.filter(own -> own.host.equals(run.host())).isPresent();
    }

    /** Returns whether a run is that of this cron's previous start. A name alone could be that of a host in another zone. */
    boolean isPreviousStart(JobRun run) {
        return isOfSameCron(run)
                && Duration.between(cron.orElseThrow().previousTime.get(), run.started())
                                .abs()
                                .compareTo(Occurrence.MAX_DELAY)
                        <= 0;
    }
}
