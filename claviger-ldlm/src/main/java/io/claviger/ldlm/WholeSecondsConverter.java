package io.claviger.ldlm;

import java.time.Duration;

/** Converts durations to LDLM's format, which is whole seconds in 32 bits. */
final class WholeSecondsConverter {
    private WholeSecondsConverter() {}

    /**
     * Checks a duration and returns it unchanged.
     *
     * @param what to call the duration in the message
     * @throws IllegalArgumentException if it is negative, too long, or has a fraction of a second
     */
    static Duration checked(String what, Duration time) {
        if (time.isNegative() || time.toSeconds() > Integer.MAX_VALUE) {
            throw new IllegalArgumentException(
                    what + " is from 0 to " + Integer.MAX_VALUE + " seconds, but this is " + time);
        }
        if (!time.equals(Duration.ofSeconds(time.toSeconds()))) {
            throw new IllegalArgumentException(
                    what + " is in whole seconds, since LDLM's messages have no parts of them, but this is " + time);
        }
        return time;
    }

    /** Returns a checked duration in the format of the protocol. */
    static int of(Duration time) {
        return Math.toIntExact(time.toSeconds());
    }
}
