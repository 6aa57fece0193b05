package io.claviger.internal.text;

import java.math.BigInteger;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Parses and formats durations. A duration is one or more numbers with units, such as {@code 500ms}, {@code 1.5h},
 * {@code 5 min}, {@code 1h30m} and {@code 9m 58s}, or has the form of ISO 8601, such as {@code PT30S}. Letter case does
 * not matter. A day has 24 hours.
 */
public final class Durations {
    /** Examples for messages about an invalid duration. */
    public static final String EXAMPLES = "500ms, 30s, 5m or 2h";

    /** The usual limit of a duration: 100 years of 365 days, which is longer than any lease. */
    public static final Duration MAX_DURATION = Duration.ofDays(36_500);

    private static final int MAX_CHARACTERS = 200;
    private static final int DIGITS_IN_GROUP = 3;

    private final String given;
    private final String text;
    private int position;

    private Durations(String given) {
        this.given = given;
        this.text = StrayCharacters.remove(given).toLowerCase(Locale.ROOT);
    }

    /**
     * Parses a duration up to {@link #MAX_DURATION}. A number without a unit counts seconds.
     *
     * @throws IllegalArgumentException if the text is not such a duration
     */
    public static Duration parse(String text) {
        return parse(text, ChronoUnit.SECONDS);
    }

    /**
     * Parses a duration up to {@link #MAX_DURATION}.
     *
     * @param bareUnit the unit of a number without one; null if every number except 0 needs a unit
     * @throws IllegalArgumentException if the text is not such a duration
     */
    public static Duration parse(String text, @Nullable ChronoUnit bareUnit) {
        Duration duration = parseAnyLength(text, bareUnit);
        if (duration.compareTo(MAX_DURATION) > 0) {
            throw tooLong(text);
        }
        return duration;
    }

    /** Like {@link #parse(String, ChronoUnit)}, for a caller that has a limit of its own. */
    public static Duration parseAnyLength(String text, @Nullable ChronoUnit bareUnit) {
        return new Durations(text).read(bareUnit);
    }

    /**
     * Parses how long data is kept, which is usually days or months. Data would be lost if {@code 90} counted seconds, or
     * {@code 6M} minutes, so both are refused.
     *
     * @throws IllegalArgumentException if the text is not such a duration
     */
    public static Duration parseRetention(String text) {
        if (StrayCharacters.remove(text).matches("[^T]*\\d\\s*M(?![a-zA-Z]).*")) {
            throw new IllegalArgumentException(
                    StrayCharacters.quoted(text) + " could mean minutes or months. Write days, such as 90d");
        }
        return parse(text, null);
    }

    /** Returns whether a word is a unit of time, such as {@code m}, {@code min} or {@code Minutes}. */
    public static boolean isUnit(String word) {
        return unit(word.toLowerCase(Locale.ROOT)) != null;
    }

    /**
     * Formats a duration so that {@link #parse} can read it, in the largest unit up to hours that gives a whole number.
     */
    public static String format(Duration duration) {
        int nanos = duration.getNano();
        if (nanos % 1_000_000 != 0) {
            return nanos % 1_000 != 0 ? duration.toNanos() + "ns" : duration.toNanos() / 1_000 + "us";
        }
        if (nanos != 0) {
            return duration.toMillis() + "ms";
        }
        long seconds = duration.getSeconds();
        if (seconds % 60 != 0 || seconds == 0) {
            return seconds + "s";
        }
        return seconds % 3_600 == 0 ? seconds / 3_600 + "h" : seconds / 60 + "m";
    }

    private static @Nullable ChronoUnit unit(String word) {
        return switch (word) {
            case "ns", "nsec", "nanos", "nanosecond", "nanoseconds" -> ChronoUnit.NANOS;
            // The micro sign and the Greek letter look the same.
            case "us", "\u00b5s", "\u03bcs", "usec", "micros", "microsecond", "microseconds" -> ChronoUnit.MICROS;
            case "ms", "msec", "msecs", "millis", "millisecond", "milliseconds" -> ChronoUnit.MILLIS;
            case "s", "sec", "secs", "second", "seconds" -> ChronoUnit.SECONDS;
            case "m", "min", "mins", "minute", "minutes" -> ChronoUnit.MINUTES;
            case "h", "hr", "hrs", "hour", "hours" -> ChronoUnit.HOURS;
            case "d", "day", "days" -> ChronoUnit.DAYS;
            case "w", "week", "weeks" -> ChronoUnit.WEEKS;
            default -> null;
        };
    }

    private Duration read(@Nullable ChronoUnit bareUnit) {
        if (text.length() > MAX_CHARACTERS) {
            throw invalid("");
        }
        skip('+');
        if (skip('p')) {
            return iso();
        }
        BigInteger nanos = BigInteger.ZERO;
        boolean isFirst = true;
        do {
            BigInteger number = number();
            String word = word();
            boolean isBare = isFirst && word.isEmpty() && position == text.length();
            ChronoUnit unit = !isBare ? unit(word) : number.signum() == 0 ? ChronoUnit.SECONDS : bareUnit;
            if (unit == null) {
                throw invalid(advice(word));
            }
            nanos = nanos.add(
                    number.multiply(BigInteger.valueOf(unit.getDuration().toNanos())));
            isFirst = false;
        } while (position < text.length());
        return ofNanos(nanos);
    }

    private String advice(String word) {
        if (!word.isEmpty()) {
            return ". The units are ms, s, m, h and d";
        }
        if (text.startsWith(",", position)) {
            return ". Write a fraction with a point";
        }
        return position == text.length() ? ". The unit is missing" : "";
    }

    /** Reads what follows the P. The JDK knows neither weeks, nor fractions of other units than seconds. */
    private Duration iso() {
        if (text.endsWith("w")) {
            BigInteger weeks = number();
            if (position == text.length() - 1) {
                return ofNanos(weeks.multiply(
                        BigInteger.valueOf(ChronoUnit.WEEKS.getDuration().toNanos())));
            }
        }
        try {
            Duration duration = Duration.parse(text);
            if (duration.isNegative()) {
                throw invalid("");
            }
            return duration;
        } catch (DateTimeParseException invalid) {
            throw invalid(". In ISO 8601, write whole days, hours and minutes as in P1DT2H30M");
        }
    }

    /**
     * Returns the next number with as many decimal places as the text has characters. {@link java.math.BigDecimal} would do
     * that too, but Java 25 is slow to initialize it.
     */
    private BigInteger number() {
        int start = position;
        int digits = skipDigits();
        // Claviger prints 12,000 µs. A comma in any other position may be a decimal comma.
        boolean mayHaveGroups = digits > 0 && digits <= DIGITS_IN_GROUP && text.charAt(start) != '0';
        int groups = 0;
        while (mayHaveGroups && skip(',')) {
            if (skipDigits() != DIGITS_IN_GROUP) {
                throw invalid(". Write a fraction with a point");
            }
            groups++;
        }
        int places = skip('.') ? skipDigits() : 0;
        if (digits + places == 0) {
            throw invalid("");
        }
        if (groups > 0 && (position == text.length() || !Character.isSpaceChar(text.charAt(position)))) {
            throw invalid(". Leave out the comma, or write a fraction with a point");
        }
        return new BigInteger(
                text.substring(start, position).replace(",", "").replace(".", "") + "0".repeat(text.length() - places));
    }

    /** Reads letters, and the blanks around them. */
    private String word() {
        skipBlanks();
        int start = position;
        while (position < text.length() && Character.isLetter(text.charAt(position))) {
            position++;
        }
        String word = text.substring(start, position);
        skipBlanks();
        return word;
    }

    private int skipDigits() {
        int start = position;
        while (position < text.length() && text.charAt(position) >= '0' && text.charAt(position) <= '9') {
            position++;
        }
        return position - start;
    }

    private void skipBlanks() {
        while (position < text.length() && Character.isSpaceChar(text.charAt(position))) {
            position++;
        }
    }

    private boolean skip(char expected) {
        boolean found = position < text.length() && text.charAt(position) == expected;
        if (found) {
            position++;
        }
        return found;
    }

    /** @param nanos with the decimal places of {@link #number} */
    private Duration ofNanos(BigInteger nanos) {
        BigInteger one = BigInteger.TEN.pow(text.length());
        BigInteger[] parts =
                nanos.add(one.shiftRight(1)).divide(one).divideAndRemainder(BigInteger.valueOf(1_000_000_000));
        if (parts[0].bitLength() >= Long.SIZE) {
            throw tooLong(given);
        }
        return Duration.ofSeconds(parts[0].longValue(), parts[1].longValue());
    }

    private IllegalArgumentException invalid(String advice) {
        return new IllegalArgumentException(
                StrayCharacters.quoted(given) + " is not a duration such as " + EXAMPLES + advice);
    }

    private static IllegalArgumentException tooLong(String text) {
        return new IllegalArgumentException(StrayCharacters.quoted(text) + " is longer than 100 years");
    }
}
