package io.claviger.once;

import static io.claviger.internal.text.DurationMath.times;

import java.time.DateTimeException;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.time.temporal.IsoFields;
import java.util.Locale;
import java.util.Optional;

/** A period of the calendar in which a job succeeds once. Its keys do not depend on the locale (SPEC O5). */
public enum CalendarPeriod {
    /** An hour in UTC, such as {@code 2026-03-29T01Z}. So no hour repeats when daylight saving time ends. */
    HOUR(Duration.ofHours(1)),
    /** A day in the host's time zone, such as {@code 2026-03-29}. */
    DAY(Duration.ofDays(1)),
    /** An ISO week, from Monday to Sunday in the host's time zone, such as {@code 2026-W13}. */
    WEEK(Duration.ofDays(7)),
    /** A month in the host's time zone, such as {@code 2026-03}. */
    MONTH(Duration.ofDays(31));

    /** The shortest time for which the record of a period is kept: 35 days. */
    public static final Duration MIN_RETENTION = Duration.ofDays(35);

    private final Duration maxLength;

    CalendarPeriod(Duration maxLength) {
        this.maxLength = maxLength;
    }

    /**
     * Returns the period with a name, in upper or lower case.
     *
     * @throws IllegalArgumentException if the name is not {@code hour}, {@code day}, {@code week} or {@code month}
     */
    public static CalendarPeriod parse(String name) {
        for (CalendarPeriod period : values()) {
            if (period.name().equalsIgnoreCase(name.strip())) {
                return period;
            }
        }
        throw new IllegalArgumentException("'" + name + "' is not a period. Expected hour, day, week or month");
    }

    /** Returns the key of the period that contains a time. */
    public String keyAt(ZonedDateTime time) {
        return switch (this) {
            case HOUR -> formatted("uuuu-MM-dd'T'HH'Z'", time.withZoneSameInstant(ZoneOffset.UTC));
            case DAY -> formatted("uuuu-MM-dd", time);
            case WEEK ->
                String.format(
                        Locale.ROOT,
                        "%04d-W%02d",
                        time.get(IsoFields.WEEK_BASED_YEAR),
                        time.get(IsoFields.WEEK_OF_WEEK_BASED_YEAR));
            case MONTH -> formatted("uuuu-MM", time);
        };
    }

    /** Returns how long the record of a run is kept after its last write: two periods, and 35 days at least. */
    public Duration retention() {
        Duration two = times(maxLength, 2);
        return two.compareTo(MIN_RETENTION) > 0 ? two : MIN_RETENTION;
    }

    String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the start of the period that contains a time, or of one that follows it. */
    Instant start(ZonedDateTime time, int later) {
        LocalDate day = time.toLocalDate();
        ZoneId zone = time.getZone();
        return switch (this) {
            case HOUR -> time.toInstant().truncatedTo(ChronoUnit.HOURS).plus(Duration.ofHours(later));
            case DAY -> day.plusDays(later).atStartOfDay(zone).toInstant();
            case WEEK ->
                day.with(DayOfWeek.MONDAY).plusWeeks(later).atStartOfDay(zone).toInstant();
            case MONTH ->
                day.withDayOfMonth(1).plusMonths(later).atStartOfDay(zone).toInstant();
        };
    }

    /** Returns the local start of the period with a key; empty if it is not a key of this kind. */
    Optional<LocalDateTime> startOf(String key) {
        try {
            return Optional.ofNullable(
                    switch (this) {
                        case HOUR -> key.length() == 14 ? LocalDateTime.parse(key.replace("Z", ":00")) : null;
                        case DAY -> key.length() == 10 ? LocalDate.parse(key).atStartOfDay() : null;
                        case WEEK ->
                            key.length() == 8
                                    ? LocalDate.parse(key + "-1", DateTimeFormatter.ISO_WEEK_DATE)
                                            .atStartOfDay()
                                    : null;
                        case MONTH ->
                            key.length() == 7 ? LocalDate.parse(key + "-01").atStartOfDay() : null;
                    });
        } catch (DateTimeException other) {
            return Optional.empty();
        }
    }

    private static String formatted(String pattern, ZonedDateTime time) {
        return DateTimeFormatter.ofPattern(pattern, Locale.ROOT).format(time);
    }
}
