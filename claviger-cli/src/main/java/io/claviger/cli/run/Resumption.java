package io.claviger.cli.run;

import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * What a start knows when it requests its lock again, for a retry or after a run that it has made up. Each command needs a
 * supervisor and a JVM of its own, so this passes through {@code lib/supervisor} as a text.
 *
 * @param firstStart the time of the start, which determines its own run
 * @param keyHash the hash code of that run's key, which an edit of the crontab can change
 * @param from the start makes up no run whose time is before this one
 * @param failure the exit status of the first run that has failed for good; 0 if none has
 */
record Resumption(Instant firstStart, int keyHash, Instant from, int failure) {
    private static final String VARIABLE = "_CLAVIGER_RESUME";

    /** Returns empty for the first request of a start. */
    static Optional<Resumption> of(Map<String, String> environment) {
        return Optional.ofNullable(environment.get(VARIABLE))
                .filter(text -> text.matches("\\d{1,14},\\d{1,10},\\d{1,14},\\d{1,3}"))
                .map(text -> text.split(",", -1))
                .map(fields -> new Resumption(
                        Instant.ofEpochMilli(Long.parseLong(fields[0])),
                        (int) Long.parseLong(fields[1]),
                        Instant.ofEpochMilli(Long.parseLong(fields[2])),
                        Integer.parseInt(fields[3])));
    }

    String encoded() {
        return firstStart.toEpochMilli() + "," + Integer.toUnsignedLong(keyHash) + "," + from.toEpochMilli() + ","
                + failure;
    }

    /** Returns this state with the failure of an earlier one, which counts first. */
    Resumption after(Optional<Resumption> earlier) {
        return earlier.filter(known -> known.failure != 0)
                .map(known -> new Resumption(firstStart, keyHash, from, known.failure))
                .orElse(this);
    }
}
