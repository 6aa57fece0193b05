package io.claviger.once;

import io.claviger.internal.text.UrlEncodedFields;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;

/**
 * Reads the fields that the records of jobs share. Any client can write these records, so each field has a limit here
 * (SPEC O18). A longer text is truncated, because a run that cannot be read would keep its job from starting.
 */
final class JobRecordFields {
    /** The limit for a host, a zone, and the reason of a failure. */
    static final int MAX_TEXT_LENGTH = 255;

    /** The limit for a schedule, and for a key within a value. */
    static final int MAX_LONG_TEXT_LENGTH = 1_024;

    /** About the year 10,900. Sums of such times do not overflow. */
    private static final long MAX_MILLIS = 1L << 48;

    private static final String OFFSET = "offset_s";

    private JobRecordFields() {}

    static String text(UrlEncodedFields fields, String name) {
        return truncate(fields.text(name), MAX_TEXT_LENGTH);
    }

    static String longText(UrlEncodedFields fields, String name) {
        return truncate(fields.text(name), MAX_LONG_TEXT_LENGTH);
    }

    static String truncate(String text, int limit) {
        if (text.length() <= limit) {
            return text;
        }
        return text.substring(0, Character.isHighSurrogate(text.charAt(limit - 1)) ? limit - 1 : limit);
    }

    /** Reads a time that only the check of jobs uses. Throws an {@link IllegalArgumentException} beyond the limit. */
    static Instant time(String millis) {
        long value = Long.parseLong(millis);
        if (value < -MAX_MILLIS || value > MAX_MILLIS) {
            throw new IllegalArgumentException("no calendar has this time");
        }
        return Instant.ofEpochMilli(value);
    }

    static Instant nearestTime(long millis) {
        return Instant.ofEpochMilli(Math.max(-MAX_MILLIS, Math.min(millis, MAX_MILLIS)));
    }

    static Duration nearestDuration(String millis) {
        return Duration.ofMillis(Math.max(0, Math.min(Long.parseLong(millis), MAX_MILLIS)));
    }

    /** Reads an occurrence. Its retention is not stored. */
    static Occurrence occurrence(String key, UrlEncodedFields fields) {
        return new Occurrence(
                key,
                longText(fields, "schedule"),
                text(fields, "zone"),
                time(fields.text("scheduled_ms")),
                time(fields.text("next_ms")),
                time(fields.text("due_ms")),
                Duration.ZERO,
                fields.optional(OFFSET)
                        .filter(seconds -> seconds.matches("-?\\d{1,5}"))
                        .map(Integer::parseInt)
                        .filter(seconds -> Math.abs(seconds) <= ZoneOffset.MAX.getTotalSeconds())
                        .map(ZoneOffset::ofTotalSeconds));
    }

    static UrlEncodedFields add(UrlEncodedFields fields, Occurrence occurrence) {
        fields.add("schedule", occurrence.schedule())
                .add("zone", occurrence.zone())
                .add("scheduled_ms", occurrence.start().toEpochMilli())
                .add("next_ms", occurrence.next().toEpochMilli())
                .add("due_ms", occurrence.due().toEpochMilli());
        occurrence.offset().ifPresent(offset -> fields.add(OFFSET, offset.getTotalSeconds()));
        return fields;
    }
}
