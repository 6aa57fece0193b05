package io.claviger.cli.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.cli.crontab.Cron;
import io.claviger.cli.crontab.CronKind;
import io.claviger.cli.crontab.CrontabLine;
import io.claviger.internal.text.ClientLabel;
import io.claviger.once.Attempt;
import io.claviger.once.JobRuns;
import io.claviger.once.JobStart;
import io.claviger.once.Occurrence;
import io.claviger.once.Once;
import io.claviger.once.StartFacts;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.zone.ZoneOffsetTransition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Lets a model of cron start a marked line for a year, on hosts with drawn crons, zones and outages. A due time is a local
 * time of the schedule, so hosts in different zones have the same one at different instants.
 */
class SimulatedYearTest {
    private static final LocalDate FIRST_DAY = LocalDate.of(2026, 1, 1);
    private static final List<String> ZONES = List.of(
            "UTC",
            "Europe/Berlin",
            "Europe/London",
            "America/New_York",
            "America/Santiago",
            "Asia/Kolkata",
            "Australia/Lord_Howe");
    private static final List<List<Integer>> DAILY =
            List.of(List.of(0), List.of(2), List.of(3), List.of(12), List.of(23));
    private static final List<List<Integer>> MORE_OFTEN =
            List.of(List.of(9, 10, 11, 12), List.of(6, 18), List.of(0, 8, 16));

    /**
     * @param zone the zone in which its cron starts the line
     * @param read the schedule as Claviger reads it there
     */
    private record Host(int number, ZoneId zone, ZonedSchedules read) {}

    private record Start(Host host, LocalDateTime due, Instant time) {}

    private final LockClient client = LockClient.connect("local:" + UUID.randomUUID());
    private final List<Start> starts = new ArrayList<>();
    private final NavigableMap<LocalDateTime, Integer> runs = new TreeMap<>();
    private final Set<LocalDateTime> refused = new TreeSet<>();
    private @Nullable Host lastRunner;
    private boolean haveOneName;

    static LongStream seeds() {
        long first = Long.getLong("claviger.firstSeed", 1);
        return LongStream.range(first, first + 3L * Integer.getInteger("claviger.effort", 1));
    }

    @AfterEach
    void close() {
        client.close();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void O51_eachDueTimeRunsOnce_orIsReportedAsMissed(long seed) throws Exception {
        Random random = new Random(new Random(seed).nextLong());
        List<Host> hosts = draw(random, /* isZoneNamed= */ true);
        int catchUp = random.nextInt(3);
        haveOneName = seed % 2 == 1;
        for (Start start : withoutOutages(random)) {
            run(start, catchUp);
        }

        Set<LocalDateTime> missed = starts.stream()
                .map(Start::due)
                .filter(due -> due.isAfter(runs.firstKey()) && due.isBefore(runs.lastKey()) && !runs.containsKey(due))
                .collect(Collectors.toSet());
        List<String> reported = JobRuns.of(client).check("job", starts.getLast().time()).orElseThrow().missed().stream()
                .flatMap(gap -> gap.keys().stream())
                .toList();
        String drawn = hosts.stream()
                .map(host -> host.read().schedules() + " in " + host.zone())
                .toList()
                .toString();
        assertThat(runs).as(drawn).hasSizeGreaterThan(150);
        assertThat(runs.entrySet())
                .as(drawn)
                .filteredOn(due -> due.getValue() > 1)
                .isEmpty();
        assertThat(refused).as(drawn).isEmpty();
        assertThat(reported).as("%s has missed %s", drawn, missed).hasSameSizeAs(missed);
        assertThat(reported)
                .as(drawn)
                .allMatch(key -> starts.stream()
                        .anyMatch(start ->
                                missed.contains(start.due()) && start.time().equals(timeOf(key))));
    }

    /** The hosts have UTC, and cannot read the zone of their daemons. */
    @ParameterizedTest
    @MethodSource("seeds")
    void O52_inAWrongZoneEachStartedTimeRunsOnce_orFails(long seed) throws Exception {
        Random random = new Random(new Random(seed).nextLong());
        List<Host> hosts = draw(random, /* isZoneNamed= */ false);
        List<Start> made = withoutOutages(random);
        for (Start start : made) {
            run(start, 0);
        }

        String drawn = hosts.stream()
                .map(host -> host.read().schedules() + " in " + host.zone())
                .toList()
                .toString();
        assertThat(runs.entrySet())
                .as(drawn)
                .filteredOn(due -> due.getValue() > 1)
                .isEmpty();
        assertThat(made)
                .as(drawn)
                .filteredOn(start -> !runs.containsKey(start.due()) && !refused.contains(start.due()))
                .isEmpty();
        if (hosts.size() == 1) {
            assertThat(refused).as(drawn).isEmpty();
        }
    }

    /** Only with one time a day is it clear which times of different zones belong together. */
    private List<Host> draw(Random random, boolean isZoneNamed) {
        boolean hasOneZone = !isZoneNamed || random.nextBoolean();
        List<Integer> hours = any(random, hasOneZone && random.nextBoolean() ? MORE_OFTEN : DAILY);
        int minute = 15 * random.nextInt(4);
        int lastWeekday = random.nextBoolean() ? 7 : 5;
        String schedule = minute + " " + hours.stream().map(String::valueOf).collect(Collectors.joining(","))
                + " * * 1-" + lastWeekday;
        String common = any(random, ZONES);
        List<Host> hosts = new ArrayList<>();
        for (int left = 1 + random.nextInt(3); left > 0; left--) {
            String zone = hasOneZone ? common : any(random, ZONES);
            String read = isZoneNamed ? zoneThatIsRead(random, zone) : "UTC";
            Host host = new Host(
                    left,
                    ZoneId.of(zone),
                    new ZonedSchedules(
                            CronSchedule.parseList(schedule),
                            read,
                            ZoneId.of(read).getRules()::getOffset,
                            Optional.empty()));
            hosts.add(host);
            FIRST_DAY
                    .datesUntil(FIRST_DAY.plusYears(1))
                    .filter(day -> day.getDayOfWeek().getValue() <= lastWeekday)
                    .flatMap(day -> hours.stream().map(hour -> day.atTime(hour, minute)))
                    .forEach(due -> starts.add(new Start(host, due, instantOf(due, host.zone()))));
        }
        // The hosts of one instant come in any order.
        Collections.shuffle(starts, random);
        starts.sort(Comparator.comparing(Start::time));
        return hosts;
    }

    /** Draws a cron and its variables so that it starts the line in a zone, and asks Claviger for that zone. */
    private static String zoneThatIsRead(Random random, String zone) {
        CronKind kind = any(random, List.of(CronKind.DEBIAN, CronKind.CRONIE, CronKind.BUSYBOX, CronKind.SUPERCRONIC));
        Map<String, String> variables = new HashMap<>(Map.of("TZ", any(random, ZONES), Cron.ZONE_VARIABLE, zone));
        if (random.nextBoolean()) {
            boolean isObeyed = kind == CronKind.CRONIE || kind == CronKind.SUPERCRONIC;
            variables.put("CRON_TZ", zone);
            variables.put(isObeyed ? Cron.ZONE_VARIABLE : "CRON_TZ", any(random, ZONES));
        }
        CrontabLine line = new CrontabLine("crontab:1", "", Optional.empty(), "", variables);
        return new Cron(kind, Optional.empty()).zoneOf(line, variables).value();
    }

    /** Cron starts a skipped time when the clocks have jumped, and a repeated one the first time. */
    private static Instant instantOf(LocalDateTime due, ZoneId zone) {
        ZoneOffsetTransition change = zone.getRules().getTransition(due);
        return change != null && change.isGap()
                ? change.getInstant()
                : due.atZone(zone).toInstant();
    }

    /** An outage lasts up to four days, and hits one host or all of them. */
    private List<Start> withoutOutages(Random random) {
        List<Start> made = new ArrayList<>(starts);
        for (int outage = 0; outage < 12; outage++) {
            Instant from = FIRST_DAY
                    .atStartOfDay(ZoneOffset.UTC)
                    .plusDays(7)
                    .plusHours(random.nextInt(340 * 24))
                    .toInstant();
            Instant until = from.plus(Duration.ofHours(1 + random.nextInt(96)));
            int hit = random.nextBoolean() ? 0 : 1 + random.nextInt(3);
            made.removeIf(start -> (hit == 0 || hit == start.host().number())
                    && start.time().isAfter(from)
                    && start.time().isBefore(until));
        }
        return made;
    }

    private void run(Start start, int catchUp) throws Exception {
        ZonedSchedules read = start.host().read();
        Instant now = start.time().plusSeconds(1);
        Occurrence own = read.at(now);
        List<Occurrence> earlier = new ArrayList<>();
        IntStream.range(0, catchUp)
                .forEach(_ -> earlier.addFirst(read.before((earlier.isEmpty() ? own : earlier.getFirst()).start())));
        while (true) {
            // All records have the name of this machine, which therefore stands for the host of the last run.
            String name = haveOneName || start.host().equals(lastRunner) ? ClientLabel.host() : "another host";
            StartFacts facts = new StartFacts(
                    List.copyOf(earlier),
                    Optional.of(new StartFacts.OwnCron(
                            name, () -> read.before(own.start()).start())),
                    read.offSchedule(now, own, Duration.ZERO));
            JobStart job = JobStart.beforeConnecting(
                    Optional.of(own), now, new JobStart.Caller(false, false, false, () -> false, _ -> {}));
            job.connect(Once.recurring(client, "job", _ -> own).withClock(Clock.fixed(now, ZoneOffset.UTC)), facts);
            job.begin().join();
            try (Lease lease = client.lock("job").acquire()) {
                if (!(job.onGrant(lease).join() instanceof Attempt attempt)) {
                    return;
                }
                attempt.succeeded().join();
                lastRunner = start.host();
                Instant planned = timeOf(attempt.key());
                boolean isMadeUp = earlier.stream().anyMatch(each -> each.key().equals(attempt.key()));
                runs.merge(isMadeUp ? dueAt(start.host(), planned) : start.due(), 1, Integer::sum);
                if (!isMadeUp) {
                    return;
                }
                earlier.removeIf(each -> !each.start().isAfter(planned));
            } catch (CompletionException failure) {
                assertThat(failure).hasCauseInstanceOf(StartFacts.OffScheduleException.class);
                refused.add(start.due());
                return;
            }
        }
    }

    private LocalDateTime dueAt(Host host, Instant time) {
        return starts.stream()
                .filter(start -> start.time().equals(time) && start.host().equals(host))
                .findFirst()
                .orElseThrow()
                .due();
    }

    private static Instant timeOf(String key) {
        return OffsetDateTime.parse(key).toInstant();
    }

    private static <T> T any(Random random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
