package io.claviger.once;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CalendarPeriodTest {

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "before midnight,          day,   2026-12-26T22:59:59Z, Europe/Berlin,    2026-12-26",
        "at midnight,              day,   2026-12-26T23:00:00Z, Europe/Berlin,    2026-12-27",
        "start of a long day,      day,   2026-10-24T22:00:00Z, Europe/Berlin,    2026-10-25",
        "end of a long day,        day,   2026-10-25T22:59:59Z, Europe/Berlin,    2026-10-25",
        "end of a short day,       day,   2026-03-29T22:00:00Z, Europe/Berlin,    2026-03-30",
        "a day without midnight,   day,   2026-09-06T04:00:00Z, America/Santiago, 2026-09-06",
        "the first 2:30,           hour,  2026-10-25T00:30:00Z, Europe/Berlin,    2026-10-25T00Z",
        "the second 2:30,          hour,  2026-10-25T01:30:00Z, Europe/Berlin,    2026-10-25T01Z",
        "half an hour off UTC,     hour,  2026-12-26T23:30:00Z, Asia/Kolkata,     2026-12-26T23Z",
        "Sunday of the old year,   week,  2027-01-03T12:00:00Z, America/New_York, 2026-W53",
        "Monday of the new year,   week,  2027-01-04T05:00:00Z, America/New_York, 2027-W01",
        "December of the new year, week,  2025-12-29T12:00:00Z, UTC,              2026-W01",
        "the new month in Tokyo,   month, 2026-12-31T15:00:00Z, Asia/Tokyo,       2027-01"
    })
    void O5_theKeyComesFromTheCalendarOfTheHost(String when, String period, Instant time, ZoneId zone, String key) {
        assertThat(CalendarPeriod.parse(period).keyAt(time.atZone(zone)))
                .as(when)
                .isEqualTo(key);
    }

    @ParameterizedTest
    @ValueSource(strings = {"en-US", "ar-EG", "th-TH-u-ca-buddhist-nu-thai", "tr-TR"})
    void O5_keysIgnoreTheLocale(String tag) {
        Locale before = Locale.getDefault();
        Locale.setDefault(Locale.forLanguageTag(tag));
        try {
            ZonedDateTime sunday = ZonedDateTime.parse("2026-12-27T03:00Z");
            assertThat(CalendarPeriod.values())
                    .extracting(period -> period.keyAt(sunday))
                    .containsExactly("2026-12-27T03Z", "2026-12-27", "2026-W52", "2026-12");
        } finally {
            Locale.setDefault(before);
        }
    }

    @Test
    void anUnknownPeriodIsRefusedWithTheKnownOnes() {
        assertThat(CalendarPeriod.parse(" Day")).isEqualTo(CalendarPeriod.DAY);
        assertThatThrownBy(() -> CalendarPeriod.parse("daily")).hasMessageContaining("hour, day, week or month");
    }
}
