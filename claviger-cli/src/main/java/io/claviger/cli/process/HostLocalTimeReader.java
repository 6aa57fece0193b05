package io.claviger.cli.process;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Reads the local time as cron and the shell see it, from the program {@code date}.
 *
 * <p>Java's default zone can differ from that of the C library. Java ignores the daylight saving rules in a {@code TZ}
 * such as {@code CET-1CEST,M3.5.0,M10.5.0/3}, reads the sign of {@code GMT+5} the other way, prefers an outdated
 * {@code /etc/timezone}, and has its own copy of the zones.
 */
public final class HostLocalTimeReader {
    /** The {@code PATH} of a job may lack the system's directories, or begin with another {@code date}. */
    private static final List<String> PROGRAMS = List.of("/bin/date", "/usr/bin/date", "date");

    static final String ZONE = "TZ";
    private static final String ZONE_DIRECTORY = "TZDIR";
    private static final int MAX_OUTPUT_BYTES = 64;

    private HostLocalTimeReader() {}

    /** Returns the local time, with its offset from UTC; empty if {@code date} cannot be run. <b>Blocks</b> briefly. */
    public static Optional<ZonedDateTime> now(Map<String, String> environment) {
        return query(List.of(), environment).map(HostLocalTimeReader::withFraction);
    }

    /** With whole seconds, a start would seem older than a run that has ended just before it. */
    private static ZonedDateTime withFraction(ZonedDateTime printed) {
        ZonedDateTime own = ZonedDateTime.now(printed.getZone());
        return own.isBefore(printed) || own.isAfter(printed.plusSeconds(2)) ? printed : own;
    }

    /** Like {@link #now}, for another time. The option for that is {@code -d} in GNU and BusyBox, and {@code -r} in BSD. */
    static Optional<ZonedDateTime> at(long epochSecond, Map<String, String> environment) {
        List<String> option = System.getProperty("os.name", "").matches("Mac.*|.*BSD")
                ? List.of("-r", String.valueOf(epochSecond))
                : List.of("-d", "@" + epochSecond);
        return query(option, environment);
    }

    private static Optional<ZonedDateTime> query(List<String> options, Map<String, String> environment) {
        return PROGRAMS.stream()
                .map(program -> run(program, options, environment))
                .filter(Optional::isPresent)
                .map(Optional::get)
                .findFirst();
    }

    /** Returns the zone that {@code TZ} names, if this host has no file for it. The C library then uses UTC. */
    public static Optional<String> missingZone(Map<String, String> environment) {
        String directory = environment.getOrDefault(ZONE_DIRECTORY, "");
        return Optional.ofNullable(environment.get(ZONE))
                .map(zone -> zone.replaceFirst("^:", ""))
                .filter(zone ->
                        zone.contains("/") ? !zone.contains(",") : zone.matches("(?!UTC$|GMT$)\\D+|[-+].*[1-9].*"))
                .filter(zone -> !(zone.startsWith("/")
                                ? new File(zone)
                                : new File(directory.isEmpty() ? "/usr/share/zoneinfo" : directory, zone))
                        .isFile());
    }

    private static Optional<ZonedDateTime> run(String program, List<String> options, Map<String, String> environment) {
        ProcessBuilder date =
                new ProcessBuilder(program, "+%Y-%m-%dT%H:%M:%S%z").redirectError(ProcessBuilder.Redirect.DISCARD);
        date.command().addAll(1, options);
        // With a preloaded library such as faketime's, the command sees another date than this JVM.
        date.environment().putAll(CallerEnvironment.variables());
        date.environment().put("LC_ALL", "C");
        for (String variable : List.of(ZONE, ZONE_DIRECTORY)) {
            date.environment().compute(variable, (name, inherited) -> environment.get(name));
        }
        try (InputStream output = date.start().getInputStream()) {
            String text = new String(output.readNBytes(MAX_OUTPUT_BYTES), StandardCharsets.US_ASCII);
            return Optional.of(ZonedDateTime.parse(
                    text.strip(), DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ssZ", Locale.ROOT)));
        } catch (IOException | DateTimeParseException unusable) {
            return Optional.empty();
        }
    }
}
