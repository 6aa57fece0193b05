package io.claviger.cli.process;

import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.Map;

/** The time zone of cron and the shell, learned from a few calls of {@link HostLocalTimeReader}. Not thread-safe. */
public final class HostTimeZone {
    /** About eleven days. No zone changes its offset and changes it back within this time. */
    private static final long SPAN_MINUTES = 1 << 14;

    private final Map<String, String> environment;
    private final Map<Long, ZoneOffset> byMinute = new HashMap<>();

    public HostTimeZone(Map<String, String> environment) {
        this.environment = environment;
    }

    /** Returns the name of the zone, such as {@code Europe/Berlin}; empty if it is unknown. */
    public String name() {
        String zone = environment
                .getOrDefault(HostLocalTimeReader.ZONE, "/etc/localtime")
                .replaceFirst("^:", "");
        if (!zone.startsWith("/")) {
            return zone.isEmpty() ? "UTC" : zone;
        }
        try {
            Path file = Path.of(zone).toRealPath();
            String name = file.toString().replaceFirst(".*/zoneinfo[^/]*/", "");
            return name.startsWith("/") ? "" : name;
        } catch (IOException | InvalidPathException missing) {
            return "UTC";
        }
    }

    /**
     * Returns the offset from UTC at a time. <b>May block</b> briefly.
     *
     * @throws UnsupportedOperationException if {@code date} cannot determine it
     */
    public ZoneOffset offsetAt(Instant time) {
        long minute = Math.floorDiv(time.getEpochSecond(), 60);
        for (long span = SPAN_MINUTES; span > 1; span /= 2) {
            long start = minute - Math.floorMod(minute, span);
            if (queryOffset(start).equals(queryOffset(start + span))) {
                return queryOffset(start);
            }
        }
        return queryOffset(minute);
    }

    private ZoneOffset queryOffset(long minute) {
        return byMinute.computeIfAbsent(
                minute,
                unknown -> HostLocalTimeReader.at(60 * minute, environment)
                        .orElseThrow(
                                () -> new UnsupportedOperationException(
                                        "needs a program 'date' that can print other times than the current one. Install coreutils"))
                        .getOffset());
    }
}
