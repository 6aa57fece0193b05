package io.claviger.cli.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZoneOffset;
import org.junit.jupiter.params.ParameterizedTest;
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
}
