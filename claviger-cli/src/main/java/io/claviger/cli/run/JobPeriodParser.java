package io.claviger.cli.run;

import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.process.HostLocalTimeReader;
import io.claviger.cli.process.HostTimeZone;
import io.claviger.internal.StrayCharacters;
import io.claviger.once.CalendarPeriod;
import io.claviger.once.CronTimetable;
import io.claviger.once.Occurrence;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Reads the value of {@code --once-per}, and finds the occurrence that the start of the command belongs to. */
final class JobPeriodParser {
    static final String NAME = "--once-per";

    /** The words that users type for a period. */
    static final Map<String, String> WORDS = Map.of(
            "hour", "hour", "hourly", "hour", "day", "day", "daily", "day", "week", "week", "weekly", "week", "month",
            "month", "monthly", "month");

    private JobPeriodParser() {}

    /** Returns whether a text is meant as a schedule, even a wrong one. */
    private static boolean isSchedule(String text) {
        return text.startsWith("@") || CronTimetable.normalized(text).contains(" ");
    }

    /** Refuses a schedule that the shell has split: its other fields, or the files that match them, are now names. */
    static void checkQuoted(String text, List<String> names) {
        if (names.size() > 4 && !WORDS.containsKey(text.toLowerCase(Locale.ROOT))) {
            throw new BadOptionException(
                    NAME,
                    "needs its schedule in quotes, as in " + NAME + " " + CronSchedule.EXAMPLE
                            + ". Without them, the shell splits it, and replaces each * by file names");
        }
    }

    /**
     * Returns the current occurrence.
     *
     * @param reporter prints a warning
     * @throws BadOptionException if the value or the time zone is wrong
     */
    static RunOncePlan.Period current(
            String text, Optional<Duration> tolerance, Map<String, String> environment, Consumer<String> reporter) {
        if (!isSchedule(text)) {
            RunOncePlan.Period period = ofCalendar(period(text), environment, reporter);
            return new RunOncePlan.Period(
                    tolerance.map(period.occurrence()::withTolerance).orElse(period.occurrence()), period.start());
        }
        try {
            return ofSchedules(CronSchedule.parseList(text), tolerance, environment, reporter);
        } catch (IllegalArgumentException | UnsupportedOperationException wrong) {
            throw new BadOptionException(NAME, StrayCharacters.quoted(text) + " " + wrong.getMessage());
        }
    }

    private static RunOncePlan.Period ofSchedules(
            List<CronSchedule> schedules,
            Optional<Duration> tolerance,
            Map<String, String> environment,
            Consumer<String> reporter) {
        ZonedDateTime now = now(environment);
        missingZone(now, environment).ifPresent(zone -> {
            throw new BadOptionException("TZ names the time zone " + zone
                    + ", which this host does not have. Correct TZ, or install tzdata");
        });
        HostTimeZone zone = new HostTimeZone(environment);
        Instant start = now.toInstant();
        Occurrence current =
                CronSchedule.allIn(schedules, zone.name(), zone::offsetAt).at(start, tolerance);
        List<CronSchedule> others = schedules.stream()
                .map(schedule -> schedule.otherInterpretation().orElse(schedule))
                .toList();
        if (!others.equals(schedules)
                && !CronSchedule.allIn(others, "", zone::offsetAt)
                        .at(start, tolerance)
                        .key()
                        .equals(current.key())) {
            reporter.accept(
                    "WARNING: this start counts for " + current.key() + ": as in cron, both day fields"
                            + " must match if one begins with *. If your scheduler needs only one, write a range such as 1-31/2 for */2");
        }
        checkCronZone(now, environment, reporter);
        return new RunOncePlan.Period(current, start);
    }

    /** Only some versions of cron obey {@code CRON_TZ}, and all propagate it. So it cannot replace {@code TZ}. */
    private static void checkCronZone(ZonedDateTime now, Map<String, String> environment, Consumer<String> reporter) {
        String zone = environment.getOrDefault("CRON_TZ", "");
        Map<String, String> cronEnvironment = new HashMap<>(environment);
        cronEnvironment.put("TZ", zone);
        if (!zone.isEmpty() && !now(cronEnvironment).getOffset().equals(now.getOffset())) {
            reporter.accept("WARNING: --once-per does not use CRON_TZ, which is " + LockFormatter.quoted(zone)
                    + ", so runs may be skipped. Set TZ to the same zone, or remove CRON_TZ if your cron ignores it");
        }
    }

    private static RunOncePlan.Period ofCalendar(
            CalendarPeriod unit, Map<String, String> environment, Consumer<String> reporter) {
        if (unit == CalendarPeriod.HOUR) {
            Instant now = Instant.now();
            return new RunOncePlan.Period(Occurrence.of(unit, now.atZone(ZoneOffset.UTC)), now);
        }
        ZonedDateTime now = now(environment);
        Optional<String> missing = missingZone(now, environment);
        missing.ifPresent(zone -> reporter.accept("WARNING: this host has no time zone " + zone
                + ", so --once-per uses UTC. Correct TZ, or install tzdata"));
        HostTimeZone zone = new HostTimeZone(environment);
        Occurrence period = Occurrence.of(unit, now);
        UnaryOperator<Instant> inZone = time -> sameLocalTime(time.atZone(now.getZone()), zone::offsetAt);
        return new RunOncePlan.Period(
                new Occurrence(
                        period.key(),
                        period.schedule(),
                        missing.isPresent() ? "UTC" : zone.name(),
                        inZone.apply(period.start()),
                        inZone.apply(period.next()),
                        inZone.apply(period.due()),
                        period.retention()),
                now.toInstant());
    }

    /**
     * Corrects a midnight for daylight saving. That serves only the check, so the job also runs without it. If the
     * clock shows that time twice or skips it, the day begins by the earlier offset.
     */
    static Instant sameLocalTime(ZonedDateTime time, Function<Instant, ZoneOffset> offsets) {
        try {
            List<ZoneOffset> around = List.of(
                    offsets.apply(time.minusDays(1).toInstant()),
                    offsets.apply(time.plusDays(1).toInstant()));
            LocalDateTime local = time.toLocalDateTime();
            return local.toInstant(around.stream()
                    .filter(offset -> offsets.apply(local.toInstant(offset)).equals(offset))
                    .findFirst()
                    .orElse(around.get(0)));
        } catch (UnsupportedOperationException unknown) {
            return time.toInstant();
        }
    }

    private static CalendarPeriod period(String word) {
        try {
            return CalendarPeriod.parse(word);
        } catch (IllegalArgumentException unknown) {
            String meant = WORDS.get(word.toLowerCase(Locale.ROOT));
            throw new BadOptionException(
                    NAME,
                    unknown.getMessage()
                            + (meant == null
                                    ? ", or a schedule in quotes such as " + CronSchedule.EXAMPLE
                                    : ". Write --once-per " + meant));
        }
    }

    private static ZonedDateTime now(Map<String, String> environment) {
        return HostLocalTimeReader.now(environment)
                .orElseThrow(() -> new BadOptionException(
                        NAME, "needs the program 'date' for the local time. Install it, or pass the key with --once"));
    }

    private static Optional<String> missingZone(ZonedDateTime now, Map<String, String> environment) {
        return HostLocalTimeReader.missingZone(environment)
                .filter(zone -> now.getOffset().equals(ZoneOffset.UTC) && !zone.equals("Etc/UTC"))
                .map(LockFormatter::quoted);
    }
}
