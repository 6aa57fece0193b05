package io.claviger.cli.run;

import com.cronutils.model.field.CronFieldName;
import com.cronutils.model.field.constraint.FieldConstraintsBuilder;
import com.cronutils.model.field.expression.Always;
import com.cronutils.model.field.expression.And;
import com.cronutils.model.field.expression.Between;
import com.cronutils.model.field.expression.Every;
import com.cronutils.model.field.expression.FieldExpression;
import com.cronutils.model.field.expression.On;
import com.cronutils.model.field.value.FieldValue;
import com.cronutils.model.field.value.IntegerFieldValue;
import com.cronutils.model.field.value.SpecialChar;
import com.cronutils.parser.FieldParser;
import io.claviger.cli.output.LockFormatter;
import io.claviger.once.CronTimetable;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.BitSet;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The five fields of a crontab, with the meaning that cron(8) gives them.
 *
 * <p>cron-utils parses the fields. Its {@code ExecutionTime} is not used, because it differs from cron: it drops a time
 * that daylight saving skips, and its validation refuses {@code sun-thu} and a step of 60 minutes.
 */
final class CronSchedule {
    static final String EXAMPLE = "'30 20 * * 1-5'";

    /** Each date falls on each weekday within this time. */
    private static final int SEARCHED_YEARS = 41;

    private static final int MAX_LENGTH = 1_000;
    private static final int SUNDAY = 7;

    private enum ScheduleField {
        MINUTE("minute", CronFieldName.MINUTE, 0, 59),
        HOUR("hour", CronFieldName.HOUR, 0, 23),
        DAY("day of the month", CronFieldName.DAY_OF_MONTH, 1, 31),
        MONTH("month", CronFieldName.MONTH, 1, 12),
        WEEKDAY("day of the week", CronFieldName.DAY_OF_WEEK, 0, SUNDAY);

        private final String words;
        private final CronFieldName kind;
        private final int first;
        private final int last;

        ScheduleField(String words, CronFieldName kind, int first, int last) {
            this.words = words;
            this.kind = kind;
            this.first = first;
            this.last = last;
        }

        BitSet parse(String text) {
            FieldParser parser = new FieldParser(
                    FieldConstraintsBuilder.instance().forField(kind).createConstraintsInstance());
            BitSet values = new BitSet();
            try {
                // The parser overlooks an empty part, and a second step.
                require(!text.matches("(.*,)?/.*|.*[-,/](,.*)?|.*/[^,]*/.*"));
                values(parser.parse(text.toUpperCase(Locale.ROOT))).forEach(values::set);
                return values;
            } catch (IllegalArgumentException | IndexOutOfBoundsException wrong) {
                throw new IllegalArgumentException(
                        "has " + LockFormatter.quoted(text) + " as its " + words + ". Expected *, a number from "
                                + first
                                + " to " + last
                                + ", a rising range such as 1-5, a step such as */2, or a list of these",
                        wrong);
            }
        }

        private IntStream values(FieldExpression expression) {
            if (expression instanceof And list) {
                return list.getExpressions().stream().flatMapToInt(this::values);
            }
            if (expression instanceof Every every) {
                int step = every.getPeriod().getValue();
                require(step > 0);
                IntSummaryStatistics range = values(every.getExpression()).summaryStatistics();
                int openEnd = this == WEEKDAY ? Math.max(range.getMin(), SUNDAY - 1) : last;
                return IntStream.rangeClosed(
                                range.getMin(), every.getExpression() instanceof On ? openEnd : range.getMax())
                        .filter(value -> (value - range.getMin()) % step == 0);
            }
            if (expression instanceof Between range) {
                require(number(range.getFrom()) <= number(range.getTo()));
                return IntStream.rangeClosed(number(range.getFrom()), number(range.getTo()));
            }
            if (expression instanceof On single && single.getSpecialChar().getValue() == SpecialChar.NONE) {
                return IntStream.of(number(single.getTime()));
            }
            require(expression instanceof Always);
            return IntStream.rangeClosed(first, last);
        }

        private int number(FieldValue<?> value) {
            int number = value instanceof IntegerFieldValue whole ? whole.getValue() : -1;
            require(number >= first && number <= last);
            return number;
        }

        private static void require(boolean condition) {
            if (!condition) {
                throw new IllegalArgumentException("cron does not accept this field");
            }
        }
    }

    private final String text;
    private final BitSet minutesOfDay = new BitSet();
    private final BitSet days;
    private final BitSet months;
    private final BitSet weekdays;
    private final boolean needsBothDays;
    private final Optional<LocalDateTime> extraTime;

    private CronSchedule(String text, boolean stepIsStar, Optional<LocalDateTime> extraTime) {
        this.text = text;
        this.extraTime = extraTime;
        String[] fields = text.split(" ", -1);
        BitSet minutes = ScheduleField.MINUTE.parse(fields[0]);
        ScheduleField.HOUR.parse(fields[1]).stream()
                .forEach(hour -> minutes.stream().forEach(minute -> minutesOfDay.set(60 * hour + minute)));
        days = ScheduleField.DAY.parse(fields[2]);
        months = ScheduleField.MONTH.parse(fields[3]);
        // The parser reads "sun" as 7, also at the start of a range. At its end, 0 means 7.
        weekdays = ScheduleField.WEEKDAY.parse(fields[4]
                .replace("sun-sun", "0")
                .replaceAll("\\bsun(?=[-/])", "0")
                .replaceAll("(?<=[1-6a-z])-0\\b", "-7"));
        weekdays.set(SUNDAY, weekdays.get(0) || weekdays.get(SUNDAY));
        // Cron checks only the first character, so a step after a star counts as a star.
        needsBothDays = Stream.of(fields[2], fields[4])
                .anyMatch(field -> stepIsStar ? field.startsWith("*") : field.matches("\\*(/1)?"));
    }

    /**
     * Reads one schedule, or several with semicolons between them.
     *
     * @throws IllegalArgumentException with the rest of a sentence whose subject is the list
     */
    static List<CronSchedule> parseList(String typed) {
        List<String> texts = Stream.of(typed.split(";", -1))
                .map(CronTimetable::normalized)
                .distinct()
                .toList();
        if (String.join("; ", texts).length() > MAX_LENGTH) {
            throw new IllegalArgumentException("has more than " + MAX_LENGTH + " characters. Use ranges and steps");
        }
        if (texts.contains("")) {
            throw new IllegalArgumentException("has an empty schedule. Write a semicolon only between two schedules");
        }
        return texts.stream()
                .map(text -> {
                    try {
                        return parse(text);
                    } catch (IllegalArgumentException wrong) {
                        throw texts.size() == 1
                                ? wrong
                                : new IllegalArgumentException(
                                        "contains " + LockFormatter.quoted(text) + ", which " + wrong.getMessage(),
                                        wrong);
                    }
                })
                .toList();
    }

    /**
     * Reads five fields, or a nickname such as {@code @daily}.
     *
     * @throws IllegalArgumentException with the rest of a sentence whose subject is the schedule
     */
    static CronSchedule parse(String typed) {
        String text = CronTimetable.normalized(typed);
        String[] fields = text.split(" ", -1);
        if (text.startsWith("@every")) {
            throw new IllegalArgumentException("has no fixed times, so hosts cannot agree on its runs. Give the"
                    + " scheduler and this option five fields, such as '*/15 * * * *'");
        }
        if (text.startsWith("@")) {
            throw new IllegalArgumentException(
                    "is not a schedule. Expected @hourly, @daily, @weekly, @monthly, @yearly, or five fields");
        }
        if (fields[0].contains("tz=")) {
            throw new IllegalArgumentException("begins with a time zone. Set the variable TZ instead");
        }
        if (fields.length != ScheduleField.values().length) {
            throw new IllegalArgumentException("has " + fields.length + " fields. Expected five, as in " + EXAMPLE
                    + ": minute, hour, day of the month, month and day of the week");
        }
        CronSchedule schedule = new CronSchedule(text, /* stepIsStar= */ true, Optional.empty());
        schedule.following(LocalDate.EPOCH.atStartOfDay());
        return schedule;
    }

    IntStream minutesOfDay() {
        return minutesOfDay.stream();
    }

    /** Returns this schedule as Kubernetes and croniter read it: a day with a step is no star there. */
    CronSchedule widest() {
        CronSchedule other = new CronSchedule(text, /* stepIsStar= */ false, Optional.empty());
        return other.needsBothDays == needsBothDays ? this : other;
    }

    /** Returns this schedule with one more time. */
    CronSchedule plus(LocalDateTime time) {
        return new CronSchedule(text, /* stepIsStar= */ true, Optional.of(time));
    }

    /** Returns the times of this schedule in a zone. */
    CronTimetable in(String zone, Function<Instant, ZoneOffset> offsets) {
        return allIn(List.of(this), zone, offsets);
    }

    /** Returns the times of several schedules in a zone. */
    static CronTimetable allIn(List<CronSchedule> schedules, String zone, Function<Instant, ZoneOffset> offsets) {
        return new CronTimetable(
                schedules.stream()
                        .map(schedule -> new CronTimetable.CronLine(schedule.text, schedule::following, offsets))
                        .toList(),
                zone);
    }

    LocalDateTime following(LocalDateTime time) {
        LocalDateTime match = followingMatch(time);
        return extraTime.isPresent()
                        && extraTime.get().isAfter(time)
                        && extraTime.get().isBefore(match)
                ? extraTime.get()
                : match;
    }

    private LocalDateTime followingMatch(LocalDateTime time) {
        int minute = minutesOfDay.nextSetBit(60 * time.getHour() + time.getMinute() + 1);
        for (LocalDate day = time.toLocalDate();
                day.getYear() <= time.getYear() + SEARCHED_YEARS;
                day = day.plusDays(1)) {
            if (minute >= 0 && matches(day)) {
                return day.atStartOfDay().plusMinutes(minute);
            }
            minute = minutesOfDay.nextSetBit(0);
        }
        throw new IllegalArgumentException(
                "never fires: its month does not have that day of the month. A job that is only started by hand needs no --once-per");
    }

    private boolean matches(LocalDate date) {
        boolean day = days.get(date.getDayOfMonth());
        boolean weekday = weekdays.get(date.getDayOfWeek().getValue());
        return months.get(date.getMonthValue()) && (needsBothDays ? day && weekday : day || weekday);
    }
}
