package io.claviger.cli.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.once.Occurrence;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class JobPeriodParserTest {
    @ParameterizedTest
    @ValueSource(strings = {"America/Santiago", "America/Havana", "Africa/Cairo", "Europe/Berlin"})
    void O11_aDayBeginsAtItsFirstInstant_alsoIfDaylightSavingChangesAtMidnight(ZoneId zone) {
        for (LocalDate day = LocalDate.of(2024, 1, 1); day.getYear() == 2024; day = day.plusDays(1)) {
            for (int daysBefore : new int[] {-1, 1}) {
                ZoneOffset known = day.minusDays(daysBefore).atStartOfDay(zone).getOffset();
                assertThat(JobPeriodParser.sameLocalTime(day.atStartOfDay(known), zone.getRules()::getOffset))
                        .isEqualTo(day.atStartOfDay(zone).toInstant());
            }
        }
    }

    /** Cron starts the first schedule on Mondays with an odd date, and Kubernetes on all Mondays and all odd dates. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0 3 */2 * mon | 06-01T03:00:02 |       |      | 06-01T03:00 | 06-15T03:00 | UTC
            0 3 */2 * mon | 06-03T03:00:02 |       |      | 06-03T03:00 | 06-15T03:00 | UTC
            0 3 */2 * mon | 06-08T02:59:58 |       |      | 06-08T03:00 | 06-15T03:00 | UTC
            0 3 */2 * mon | 06-03T03:30:00 |       | PT1H | 06-03T03:00 | 06-15T03:00 | UTC
            0 3 */2 * mon | 06-03T10:00:00 |       |      | 06-01T03:00 | 06-15T03:00 | UTC
            0 3 */2 * mon | 06-03T03:00:02 |       | P3D  | 06-01T03:00 | 06-15T03:00 | UTC
            0 3 1-7 * */7 | 06-07T03:00:02 |       |      | 06-07T03:00 | 07-05T03:00 | UTC
            0 3 */2 * *   | 06-02T03:00:02 |       |      | 06-01T03:00 | 06-03T03:00 | UTC
            0 3 * * 1-5   | 06-07T18:00:02 | JST-9 |      | 06-07T18:00 | 06-08T18:00 | JST-9
            0 3 * * 1-5   | 06-08T03:00:02 | JST-9 |      | 06-08T03:00 | 06-09T03:00 | UTC
            0 3 * * 1-5   | 06-08T12:00:00 | JST-9 |      | 06-08T03:00 | 06-09T03:00 | UTC
            """)
    void O7_aStartBelongsToTheReadingByWhichItIsOnTime(
            String schedule,
            String start,
            @Nullable String cronZone,
            @Nullable Duration tolerance,
            String key,
            String next,
            String zone) {
        Occurrence found = JobPeriodParser.scheduledAt(
                Instant.parse("2026-" + start + "Z"),
                CronSchedule.parseList(schedule),
                Optional.ofNullable(tolerance),
                Map.of("TZ", "UTC", "CRON_TZ", cronZone == null ? "" : cronZone));

        assertThat(found.key()).isEqualTo("2026-" + key + "Z");
        assertThat(found.next()).isEqualTo("2026-" + next + ":00Z");
        assertThat(found.schedule()).isEqualTo(schedule);
        assertThat(found.zone()).isEqualTo(zone);
    }
}
