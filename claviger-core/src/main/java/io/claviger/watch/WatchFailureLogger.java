package io.claviger.watch;

import io.claviger.Watch;
import io.claviger.internal.text.StrayCharacters;
import io.claviger.spi.WatchRequest;
import java.lang.System.Logger.Level;

/**
 * Logs the failures and outages of watches. A program that does not check its watch would otherwise silently continue
 * with stale data.
 */
public final class WatchFailureLogger {
    /** The name of the logger. */
    public static final String NAME = Watch.class.getName();

    /** An outage is logged when it has lasted this long: 5 s. A restart or an election is shorter. */
    public static final long OUTAGE_NANOS = 5_000_000_000L;

    private WatchFailureLogger() {}

    /** Returns a description such as {@code the watch of the records 'config/*'}. */
    public static String describe(String kind, WatchRequest request) {
        return "the watch of the " + kind
                + (request.isPrefix() ? "s " : " ")
                + StrayCharacters.quoted(request.name() + (request.isPrefix() ? "*" : ""));
    }

    /** Logs that a watch has ended. */
    public static void failed(String watch, Throwable cause) {
        System.getLogger(NAME).log(Level.ERROR, watch + " has ended, and shows no further changes", cause);
    }

    /** Logs the start of an outage. */
    public static void interrupted(String reason) {
        warn("watches show no changes, and keep trying: " + reason);
    }

    /** Logs the end of an outage whose start was logged. */
    public static void resumed() {
        System.getLogger(NAME).log(Level.INFO, "watches continue");
    }

    static void warn(String text) {
        System.getLogger(NAME).log(Level.WARNING, text);
    }
}
