package io.claviger.cli.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.once.Occurrence;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ZonedSchedulesTest {
    private static ZonedSchedules schedules(String text, String zone, @Nullable Duration tolerance) {
        return new ZonedSchedules(
                CronSchedule.parseList(text),
                zone,
                ZoneId.of(zone).getRules()::getOffset,
                Optional.ofNullable(tolerance));
    }

    /** Cron starts the first schedule on Mondays with an odd date, and Kubernetes on all Mondays and all odd dates. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0 3 */2 * mon | 06-01T03:00:02 |      | 06-01T03:00 | 06-15T03:00
            0 3 */2 * mon | 06-03T03:00:02 |      | 06-03T03:00 | 06-15T03:00
            0 3 */2 * mon | 06-08T02:59:58 |      | 06-08T03:00 | 06-15T03:00
            0 3 */2 * mon | 06-03T03:30:00 | PT1H | 06-03T03:00 | 06-15T03:00
            0 3 */2 * mon | 06-03T10:00:00 |      | 06-01T03:00 | 06-15T03:00
            0 3 */2 * mon | 06-03T03:00:02 | P3D  | 06-01T03:00 | 06-15T03:00
            0 3 1-7 * */7 | 06-07T03:00:02 |      | 06-07T03:00 | 07-05T03:00
            0 3 */2 * *   | 06-02T03:00:02 |      | 06-01T03:00 | 06-03T03:00
            """)
    void O7_aStartBelongsToTheReadingByWhichItIsOnTime(
            String schedule, String start, @Nullable Duration tolerance, String key, String next) {
        Occurrence found = schedules(schedule, "UTC", tolerance).at(Instant.parse("2026-" + start + "Z"));

        assertThat(found.key()).isEqualTo("2026-" + key + "Z");
        assertThat(found.next()).isEqualTo("2026-" + next + ":00Z");
        assertThat(found.schedule()).isEqualTo(schedule);
    }

    @Test
    void O52_withShortGapsTheNextMinutesDoNotFit() {
        ZonedSchedules often = schedules("*/2 9-17 * * *", "UTC", null);
        Instant start = Instant.parse("2026-06-01T18:00:01Z");

        assertThat(often.offSchedule(start, often.at(start), Duration.ZERO)).isPresent();
    }

    /** In Berlin, 02:30 is 00:30 in UTC in June. On March 29, the clocks skip it, and on October 25, they repeat it. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            06-01T00:34:00 |      | PT0S  |
            06-01T00:45:01 |      | PT0S  | 06-01T00:45
            06-01T01:07:01 |      | PT0S  |
            06-01T04:07:01 |      | PT0S  | 06-01T04:07
            06-01T06:29:58 |      | PT0S  | 06-01T06:30
            06-01T01:10:00 |      | PT45M |
            06-01T01:30:00 |      | PT45M | 06-01T01:30
            06-01T01:30:00 | PT2H | PT0S  |
            06-01T00:34:00 | PT1M | PT0S  |
            03-29T01:00:01 |      | PT0S  |
            10-25T01:30:01 |      | PT0S  |
            """)
    void O52_aStartFitsWithinTheDelayThatItsCronMayAdd(
            String time, @Nullable Duration tolerance, Duration randomDelay, @Nullable String ownKey) {
        ZonedSchedules nightly = schedules("30 2 * * *", "Europe/Berlin", tolerance);
        Instant start = Instant.parse("2026-" + time + "Z");

        assertThat(nightly.offSchedule(start, nightly.at(start), randomDelay)
                        .map(off -> off.own().key()))
                .isEqualTo(Optional.ofNullable(ownKey).map(key -> "2026-" + key + "Z"));
    }
}
