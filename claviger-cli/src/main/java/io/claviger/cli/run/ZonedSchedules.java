package io.claviger.cli.run;

import io.claviger.once.CronTimetable;
import io.claviger.once.Occurrence;
import io.claviger.once.StartFacts;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The schedules of a job in its one time zone. It finds the occurrence that a start belongs to.
 *
 * @param zone the name of the zone, for the records
 * @param tolerance the value of {@code --tolerance}
 */
record ZonedSchedules(
        List<CronSchedule> schedules,
        String zone,
        Function<Instant, ZoneOffset> offsets,
        Optional<Duration> tolerance) {
    /** Cron takes a smaller jump of the clock for daylight saving, and then starts lines late or twice. */
    private static final Duration MAX_CHANGE_OF_CLOCK = Duration.ofHours(3);

    /** Zones differ by multiples of this many minutes. */
    private static final int STEP_OF_ZONES = 15;

    /** Half of the shortest gap. */
    private static final Duration MIN_DELAY = Duration.ofSeconds(30);

    /** Allows for a clock that is a little behind that of cron. */
    private static final Duration MAX_EARLY = Duration.ofSeconds(5);

    /**
     * Kubernetes and croniter start some schedules on more days than cron. A start that is on time only for them is a run of
     * its own. Cron's next time follows it, so that the check expects only the times that all schedulers have.
     */
    Occurrence at(Instant start) {
        Occurrence ofCron = timetable(schedules).at(start, tolerance);
        List<CronSchedule> wider = schedules.stream().map(CronSchedule::widest).toList();
        if (isOnTime(start, ofCron) || wider.equals(schedules)) {
            return ofCron;
        }
        Occurrence other = timetable(wider).at(start, tolerance);
        return isOnTime(start, other) ? extraAt(other.start()) : ofCron;
    }

    /** Returns the occurrence before a scheduled time. */
    Occurrence before(Instant scheduled) {
        Occurrence found = timetable(schedules).before(scheduled);
        return tolerance.map(found::withTolerance).orElse(found);
    }

    /**
     * Returns empty if a start by cron fits the schedules, or if a jump of the clock may have moved it.
     *
     * @param latest the result of {@link #at}
     * @param randomDelay what cron may add on purpose
     */
    Optional<StartFacts.OffSchedule> offSchedule(Instant start, Occurrence latest, Duration randomDelay) {
        Instant unhurried = start.minus(randomDelay);
        if (unhurried.isBefore(latest.start().plus(MIN_DELAY))) {
            return Optional.empty();
        }
        // With short gaps, a later start is rather the next one of another zone.
        Duration halfGap =
                Duration.between(before(latest.start()).start(), latest.start()).dividedBy(2);
        Duration usual = Collections.min(List.of(Occurrence.MAX_DELAY, halfGap));
        Instant earliest = unhurried.minus(Collections.max(List.of(usual, tolerance.orElse(usual))));
        if (!latest.start().isBefore(earliest) || mayFollowJump(start, latest, randomDelay)) {
            return Optional.empty();
        }
        return Optional.of(
                new StartFacts.OffSchedule(extraAt(start.plus(MAX_EARLY).truncatedTo(ChronoUnit.MINUTES)), earliest));
    }

    /** Daylight saving shows in the zone. A step of the clock leads to a minute that no other zone would explain. */
    private boolean mayFollowJump(Instant start, Occurrence latest, Duration randomDelay) {
        Instant before = start.minus(MAX_CHANGE_OF_CLOCK);
        long minute = start.plus(MAX_EARLY).getEpochSecond() / 60;
        boolean fitsSomeZone = schedules.stream()
                .flatMapToInt(CronSchedule::minutesOfDay)
                .anyMatch(own -> Math.floorMod(minute - own, STEP_OF_ZONES) <= 1 + randomDelay.toMinutes());
        return !offsets.apply(before).equals(offsets.apply(start))
                || (latest.start().isAfter(before) && !fitsSomeZone);
    }

    private Occurrence extraAt(Instant time) {
        LocalDateTime local = LocalDateTime.ofInstant(time, offsets.apply(time));
        return timetable(schedules.stream().map(each -> each.plus(local)).toList())
                .at(time, tolerance);
    }

    private CronTimetable timetable(List<CronSchedule> some) {
        return CronSchedule.allIn(some, zone, offsets);
    }

    private static boolean isOnTime(Instant start, Occurrence occurrence) {
        return !start.isAfter(occurrence.start().plus(occurrence.tolerance()));
    }
}
