package io.claviger.cli.run;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.claviger.cli.process.HostTimeZone;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.Seed;
import io.claviger.once.CronTimetable;
import io.claviger.once.Occurrence;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares the times of schedules with examples, with a model of cron(8), and with croniter. */
@ExtendWith(Seed.class)
class CronScheduleTest {
    private static final int EFFORT = Integer.getInteger("claviger.effort", 1);
    private static final List<String> ZONES = List.of(
            "Europe/Berlin",
            "America/New_York",
            "Australia/Lord_Howe",
            "America/Santiago",
            "America/Havana",
            "Pacific/Chatham",
            "Antarctica/Troll");

    private final SplittableRandom random = new SplittableRandom(Seed.VALUE);

    private static CronTimetable times(String schedule, String zone) {
        return CronSchedule.parse(schedule).in(zone, ZoneId.of(zone).getRules()::getOffset);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            30 20 * * 1-5     | 2026-03-31T05:10:00Z | 2026-03-30T18:30Z | 2026-03-31T18:30:00Z
            30 20 * * MON-Fri | 2026-03-30T18:29:54Z | 2026-03-27T19:30Z | 2026-03-30T18:30:00Z
            30  20 * * 1-5    | 2026-03-30T18:29:55Z | 2026-03-30T18:30Z | 2026-03-31T18:30:00Z
            @daily            | 2026-01-01T22:59:59Z | 2026-01-01T23:00Z | 2026-01-02T23:00:00Z
            30 2 * * *        | 2026-03-29T01:00:01Z | 2026-03-29T01:00Z | 2026-03-30T00:30:00Z
            30 2 * * *        | 2026-10-25T01:30:00Z | 2026-10-25T00:30Z | 2026-10-26T01:30:00Z
            30 * * * *        | 2026-10-25T01:30:00Z | 2026-10-25T01:30Z | 2026-10-25T02:30:00Z
            30 2 29 3 *       | 2025-12-01T00:00:00Z | 2025-03-29T01:30Z | 2026-03-29T01:00:00Z
            0 1 13 * 5        | 2026-01-14T00:00:00Z | 2026-01-13T00:00Z | 2026-01-16T00:00:00Z
            0 1 */2 * 5       | 2026-01-14T00:00:00Z | 2026-01-09T00:00Z | 2026-01-23T00:00:00Z
            0 1 1-31 * 5      | 2026-01-14T00:00:00Z | 2026-01-14T00:00Z | 2026-01-15T00:00:00Z
            0 1 * * sun-thu   | 2026-01-16T00:00:00Z | 2026-01-15T00:00Z | 2026-01-18T00:00:00Z
            0 1 ? * 6-0       | 2026-01-16T00:00:00Z | 2026-01-11T00:00Z | 2026-01-17T00:00:00Z
            0 1 * * 6-7       | 2026-01-16T00:00:00Z | 2026-01-11T00:00Z | 2026-01-17T00:00:00Z
            */60 01 * jul wed | 2026-01-16T00:00:00Z | 2025-07-29T23:00Z | 2026-06-30T23:00:00Z
            0 1 29 2 *        | 2026-01-16T00:00:00Z | 2024-02-29T00:00Z | 2028-02-29T00:00:00Z
            """)
    void O7_theKeyIsTheLatestScheduledTime_inTheZoneThatDateKnows(
            String schedule, Instant now, String key, Instant next) {
        HostTimeZone berlin = new HostTimeZone(Map.of("TZ", "CET-1CEST,M3.5.0,M10.5.0/3"));
        Occurrence found = CronSchedule.parse(schedule).in("", berlin::offsetAt).at(now);
        assertThat(found.key()).isEqualTo(key);
        assertThat(found.next()).isEqualTo(next);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            60 * * * *       | its minute
            */0 * * * *      | its minute
            1,2, * * * *     | its minute
            1,,2 * * * *     | its minute
            /5 * * * *       | its minute
            1-9/2/3 * * * *  | its minute
            0 22-2 * * *     | its hour
            0 1-5/ * * *     | its hour
            0 0 L * *        | its day of the month
            0 0 15W * *      | its day of the month
            0 0 1 13 *       | its month
            0 0 * * 8        | its day of the week
            0 0 * * 5#2      | its day of the week
            0 0 30 2 *       | never fires
            0 0 3 * * *      | has 6 fields
            @reboot          | is not a schedule
            TZ=UTC 0 3 * * * | Set the variable TZ
            """)
    void aWrongScheduleIsRefusedWithItsField(String schedule, String message) {
        assertThatThrownBy(() -> CronSchedule.parse(schedule))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(message);
    }

    @Test
    void O7_recordsStayForThirtyRunsAndADay() {
        Instant monday = Instant.parse("2026-01-05T03:00:00Z");
        assertThat(times("* * * * *", "UTC").at(monday).retention()).hasDays(1);
        assertThat(times("0,1 3 * * 1", "UTC").at(monday).retention().toDays()).isEqualTo(15 * 7);
    }

    /** Cron wakes up each minute. A job with a fixed time runs for each local minute that is later than all before. */
    @Test
    void O7_aroundDaylightSavingTheTimesAreThoseOfCron() {
        for (int trial = 0; trial < 60 * EFFORT; trial++) {
            ZoneId zone = ZoneId.of(ZONES.get(random.nextInt(ZONES.size())));
            Instant change = zone.getRules().nextTransition(someTime()).getInstant();
            int minute = 15 * random.nextInt(4);
            int hour = Math.floorMod(change.atZone(zone).getHour() + random.nextInt(-2, 2), 24);
            boolean anyMinute = random.nextInt(4) == 0;
            boolean anyHour = random.nextInt(4) == 0;
            String schedule = (anyMinute ? "*/20" : minute) + " " + (anyHour ? "*" : hour) + " * * *";
            Predicate<LocalDateTime> matches = local -> (anyHour || local.getHour() == hour)
                    && (anyMinute ? local.getMinute() % 20 == 0 : local.getMinute() == minute);
            CronTimetable times = times(schedule, zone.getId());
            Instant previous = change.minus(Duration.ofDays(2));
            LocalDateTime seen = LocalDateTime.ofInstant(previous, zone);
            for (Instant now = previous.plusSeconds(60);
                    now.isBefore(change.plus(Duration.ofDays(2)));
                    now = now.plusSeconds(60)) {
                LocalDateTime local = LocalDateTime.ofInstant(now, zone);
                boolean passed = false;
                while (seen.isBefore(local)) {
                    seen = seen.plusMinutes(1);
                    passed |= matches.test(seen);
                }
                if ((anyMinute || anyHour) ? matches.test(local) : passed) {
                    assertThat(List.of(
                                    times.after(previous),
                                    times.at(now.plusSeconds(30)).start()))
                            .as("'%s' in %s", schedule, zone)
                            .containsOnly(now);
                    previous = now;
                }
            }
        }
    }

    /** croniter gets local times. It differs from cron at daylight saving, and if a day is a step or a whole range. */
    @Test
    @Tag("full")
    void O7_randomSchedulesHaveTheTimesOfCroniter() throws Exception {
        String python = "/usr/bin/python3";
        assumeTrue(
                Files.exists(Path.of(python))
                        && Program.of(python, "-c", "import croniter").run().status() == 0,
                "skipped: there is no python3-croniter");
        List<String> questions = new ArrayList<>();
        List<String> ours = new ArrayList<>();
        while (questions.size() < 500 * EFFORT) {
            String day = field(1, 28);
            String weekday = day.startsWith("*/") ? "*" : field(0, 5).replaceFirst("\\*/.*", "6,7");
            String schedule = String.join(" ", field(0, 59), field(0, 23), day, field(1, 12), weekday);
            ZoneId zone = ZoneId.of(ZONES.get(random.nextInt(ZONES.size())));
            Instant now = someTime();
            Instant next = times(schedule, zone.getId()).after(now);
            if (zone.getRules()
                    .nextTransition(now.minus(Duration.ofDays(1)))
                    .getInstant()
                    .isAfter(next)) {
                String question = schedule + "|" + LocalDateTime.ofInstant(now, zone);
                questions.add(question);
                ours.add(question + " " + LocalDateTime.ofInstant(next, zone));
            }
        }
        String script = """
                import sys
                from datetime import datetime, timedelta
                from croniter import croniter
                for line in sys.stdin.read().splitlines():
                    schedule, now = line.split("|")
                    now = datetime.fromisoformat(now)
                    # On its way to a day that February lacks, croniter skips the first days of March. So ask there again.
                    marches = [datetime(year, 3, 1) - timedelta(seconds=1) for year in (now.year, now.year + 1)]
                    starts = [now] + [march for march in marches if march > now]
                    print(line, min(croniter(schedule, start).get_next(datetime) for start in starts).isoformat()[:16])
                """;
        Program.Result croniter = Program.of(python, "-c", script)
                .mergeErr()
                .input(String.join("\n", questions).getBytes(UTF_8))
                .run();
        ours.removeAll(croniter.out().lines().toList());
        assertThat(ours).as("times that croniter does not have").isEmpty();
    }

    private Instant someTime() {
        return Instant.parse("2024-01-01T00:00:00Z").plusSeconds(random.nextLong(200_000_000));
    }

    private String field(int first, int last) {
        int low = random.nextInt(first, last);
        int high = random.nextInt(low + 1, last + 1);
        int step = random.nextInt(2, 6);
        List<String> forms = List.of(
                "*", "*", "*/" + step, "" + low, low + "," + high, low + "-" + high, low + "-" + high + "/" + step);
        return forms.get(random.nextInt(forms.size()));
    }
}
