package io.claviger.internal.text;

import java.time.Duration;

/**
 * Arithmetic for the start of a command. The methods of {@link Duration} use {@link java.math.BigDecimal}, which Java 25
 * takes 20 ms to initialize.
 */
public final class DurationMath {
    private static final long NANOS_PER_SECOND = 1_000_000_000;

    private DurationMath() {}

    /** Like {@link Duration#multipliedBy}. */
    public static Duration times(Duration time, int factor) {
        return Duration.ofSeconds(Math.multiplyExact(time.getSeconds(), factor), (long) time.getNano() * factor);
    }

    /** Like {@link Duration#dividedBy(long)}. */
    public static Duration part(Duration time, int parts) {
        long seconds = time.getSeconds();
        return Duration.ofSeconds(seconds / parts, (seconds % parts * NANOS_PER_SECOND + time.getNano()) / parts);
    }
}
