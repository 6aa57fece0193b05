package io.claviger.dynamodb.items;

import io.claviger.LockOptions;
import java.math.BigDecimal;
import java.time.Duration;

/** Converts lengths of time: to and from seconds with a fraction, as tables store them, and to text for messages. */
public final class SecondsConverter {
    private static final int NANO_DIGITS = 9;
    private static final int NANOS_PER_MILLI = 1_000_000;
    private static final long MINUTE = 60;
    private static final long HOUR = 60 * MINUTE;
    private static final BigDecimal MAX_SECONDS = BigDecimal.valueOf(LockOptions.MAX_LEASE.toSeconds());

    private SecondsConverter() {}

    static BigDecimal ofNanos(long nanos) {
        BigDecimal exact = BigDecimal.valueOf(nanos, NANO_DIGITS).stripTrailingZeros();
        return exact.scale() < 0 ? exact.setScale(0) : exact;
    }

    /** Converts seconds to nanoseconds. A negative time becomes 0, and a time above the longest lease becomes the longest lease. */
    static long toNanos(BigDecimal seconds) {
        BigDecimal inRange = seconds.max(BigDecimal.ZERO).min(MAX_SECONDS);
        return inRange.movePointRight(NANO_DIGITS).longValue();
    }

    /** Returns a length of time as text, in the largest unit that gives a whole number, such as {@code 200 ms}. */
    public static String format(Duration length) {
        long seconds = length.getSeconds();
        int nanos = length.getNano();
        if (nanos != 0) {
            boolean whole = nanos % NANOS_PER_MILLI == 0 && Math.abs(seconds) <= MAX_SECONDS.longValue();
            return whole ? length.toMillis() + " ms" : seconds(length) + " s";
        } else if (seconds == 0 || seconds % MINUTE != 0) {
            return seconds + " s";
        }
        return seconds % HOUR == 0 ? seconds / HOUR + " h" : seconds / MINUTE + " min";
    }

    private static String seconds(Duration length) {
        BigDecimal nanos = BigDecimal.valueOf(length.getNano(), NANO_DIGITS);
        return BigDecimal.valueOf(length.getSeconds())
                .add(nanos)
                .stripTrailingZeros()
                .toPlainString();
    }
}
