package io.claviger.cli.crontab;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.crontab.CronKind.Rule;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.process.CronProcess;
import io.claviger.cli.process.HostLocalTimeReader;
import io.claviger.cli.process.HostTimeZone;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The cron of this host, as far as facts show it (SPEC O51). Its kind comes from {@value #KIND_VARIABLE}, or else from
 * its process, or else from the program that is installed. Immutable.
 *
 * @param process empty if none was found
 */
public record Cron(CronKind kind, Optional<CronProcess> process) {
    /** The variable that names the kind. */
    public static final String KIND_VARIABLE = "CLAVIGER_CRON";

    /** The variable that names the zone of the daemon. */
    public static final String ZONE_VARIABLE = "CLAVIGER_CRON_TZ";

    /** The end of a sentence about a line whose meaning depends on a kind that is unknown. */
    public static final String NAME_THE_KIND =
            "the kind of cron is unknown. Set " + KIND_VARIABLE + " to debian, cronie, busybox or supercronic";

    private static final String CRON_TZ = "CRON_TZ";
    private static final String TZ = "TZ";

    /** Returns the cron that has started this program. */
    public static Cron ofStart(CliContext context) {
        return of(CronProcess.above(), context);
    }

    /** Returns the cron that runs on this host, for a command that a person types. */
    static Cron ofHost(CliContext context) {
        List<CronProcess> running = CronProcess.running();
        Optional<CronKind> named = namedKind(context.environment());
        List<CronProcess> meant = running.stream()
                .filter(process -> named.isPresent()
                        ? kindOf(process.program(), context) == named.get()
                        // The crons of containers are those that read a file in another place.
                        : kindOf(process.program(), context).has(Rule.PASSES_OWN_VARIABLES)
                                == Crontabs.isNamedIn(context.environment()))
                .toList();
        List<CronProcess> candidates = meant.isEmpty() && named.isEmpty() ? running : meant;
        boolean isClear =
                candidates.stream().map(CronProcess::program).distinct().count() == 1;
        return of(isClear ? Optional.of(candidates.getFirst()) : Optional.empty(), context);
    }

    private static Cron of(Optional<CronProcess> process, CliContext context) {
        CronKind kind = namedKind(context.environment())
                .or(() -> process.map(CronProcess::program)
                        .or(() -> installed(context))
                        .map(program -> kindOf(program, context)))
                .orElse(CronKind.UNKNOWN);
        return new Cron(kind, process);
    }

    private static Optional<CronKind> namedKind(Map<String, String> environment) {
        return setting(environment, KIND_VARIABLE)
                .map(name -> Stream.of(CronKind.values())
                        .filter(kind -> kind != CronKind.UNKNOWN
                                && kind.name().equals(name.strip().toUpperCase(Locale.ROOT)))
                        .findFirst()
                        .orElseThrow(() -> new BadOptionException(KIND_VARIABLE + " is " + LockFormatter.quoted(name)
                                + ". Expected debian, cronie, busybox or supercronic")));
    }

    /** A crontab in another place may be that of any cron. */
    private static Optional<String> installed(CliContext context) {
        Path programs = etc(context).resolveSibling("usr/sbin");
        return Crontabs.isNamedIn(context.environment())
                ? Optional.empty()
                : CronProcess.programAt(programs.resolve("cron"))
                        .or(() -> CronProcess.programAt(programs.resolve("crond")));
    }

    private static CronKind kindOf(String program, CliContext context) {
        return switch (program) {
            case "supercronic" -> CronKind.SUPERCRONIC;
            case "busybox" -> CronKind.BUSYBOX;
            case "crond" -> CronKind.CRONIE;
            // SUSE gives cronie this name.
            case "cron" -> Files.exists(etc(context).resolve("debian_version")) ? CronKind.DEBIAN : CronKind.CRONIE;
            default -> CronKind.UNKNOWN;
        };
    }

    static Path etc(CliContext context) {
        return context.hostFolder().resolve("..").normalize();
    }

    /** Returns this cron as a line of another user sees it, who may not read the daemon's variables. */
    public Cron forOtherUser() {
        return new Cron(kind, Optional.empty());
    }

    /**
     * Returns the zone of a marked line.
     *
     * @param environment the variables that cron gives the line
     * @throws BadOptionException if the zone depends on a kind that is unknown
     */
    public CronZone zoneOf(CrontabLine line, Map<String, String> environment) {
        // A TZ from the crontab reaches the line, but not the daemon.
        return zone(
                environment,
                process.flatMap(CronProcess::variables),
                !line.variables().containsKey(TZ));
    }

    /**
     * Returns the zone of a schedule that a command names itself. It may have another scheduler, so a {@code TZ} counts
     * unless it comes from a cron whose own zone can be read.
     *
     * @throws BadOptionException if the zone depends on a kind that is unknown
     */
    public CronZone zoneOfCommand(Map<String, String> environment) {
        String own = environment.get(TZ);
        return zone(
                environment,
                process.filter(daemon ->
                                own == null || daemon.variableOfLine(TZ).equals(Optional.of(own)))
                        .flatMap(CronProcess::variables),
                /* countsOwnTz= */ true);
    }

    private CronZone zone(
            Map<String, String> environment, Optional<Map<String, String>> ofDaemon, boolean countsOwnTz) {
        Optional<CronZone> ofCrontab = setting(environment, CRON_TZ).map(zone -> new CronZone(zone, "from CRON_TZ"));
        if (ofCrontab.isPresent() && kind.has(Rule.OBEYS_CRON_TZ)) {
            return ofCrontab.get();
        }
        Optional<String> named = setting(environment, ZONE_VARIABLE);
        if (named.isPresent()) {
            return new CronZone(named.get(), "from " + ZONE_VARIABLE);
        }
        CronZone zone = ofDaemon.map(this::zoneOfDaemon)
                .orElseGet(() -> zoneIn(countsOwnTz ? environment : Map.of(), "from TZ"));
        if (ofCrontab.isEmpty() || kind != CronKind.UNKNOWN) {
            return zone;
        }
        // Of the two crons that read a file in another place, only supercronic passes CRON_TZ on.
        if (Crontabs.isNamedIn(environment)
                || ofCrontab.get().value().equals(new HostTimeZone(zone.in(environment)).name())) {
            return ofCrontab.get();
        }
        throw new BadOptionException("only some crons obey CRON_TZ, and " + NAME_THE_KIND + ", or " + ZONE_VARIABLE
                + " to the zone in which the schedule starts");
    }

    private CronZone zoneOfDaemon(Map<String, String> variables) {
        return HostLocalTimeReader.missingZone(variables)
                .filter(_ -> !kind.has(Rule.MAY_BRING_ITS_ZONES))
                .map(missing ->
                        new CronZone("UTC", "because this host lacks the TZ of " + kind.title() + ", " + missing))
                .orElseGet(() -> zoneIn(variables, "from the TZ of " + kind.title()));
    }

    private static CronZone zoneIn(Map<String, String> variables, String source) {
        String zone = variables.get(TZ);
        return zone == null
                ? new CronZone(CronZone.OF_HOST, "of this host")
                // An empty TZ means UTC.
                : new CronZone(zone.isEmpty() ? "UTC" : zone, source);
    }

    /** Returns by how much this cron may delay a line on purpose. */
    public Duration randomDelay(Map<String, String> environment) {
        return Duration.ofMinutes(setting(environment, "RANDOM_DELAY")
                .filter(minutes -> kind.has(Rule.OBEYS_RANDOM_DELAY) && minutes.matches("\\d{1,4}"))
                .map(Integer::parseInt)
                .orElse(0));
    }

    private static Optional<String> setting(Map<String, String> environment, String name) {
        return Optional.ofNullable(environment.get(name)).filter(value -> !value.isEmpty());
    }
}
