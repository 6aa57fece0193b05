package io.claviger.internal.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DurationsTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            500ms           | PT0.5S        | 500ms
            30              | PT30S         | 30s
            90s             | PT90S         | 90s
            120m            | PT2H          | 2h
            0               | PT0S          | 0s
            3153600000000ms | PT876000H     | 876000h
            5min            | PT5M          | 5m
            5 Minutes       | PT5M          | 5m
            30sec           | PT30S         | 30s
            +5S             | PT5S          | 5s
            1h30m           | PT90M         | 90m
            1.5h            | PT90M         | 90m
            .5              | PT0.5S        | 500ms
            1d              | PT24H         | 24h
            2w              | PT336H        | 336h
            9m 58s          | PT598S        | 598s
            3d\u00a004h     | PT76H         | 76h
            0.4\u00a0ms     | PT0.0004S     | 400us
            12,000 \u00b5s  | PT0.012S      | 12ms
            1001ns          | PT0.000001001S| 1001ns
            PT1H30M         | PT90M         | 90m
            p1dt0.5s        | PT86400.5S    | 86400500ms
            P1W             | PT168H        | 168h
            """)
    void readsAndWrites(String text, Duration duration, String written) {
        assertThat(Durations.parse(text)).isEqualTo(duration);
        assertThat(Durations.parse("\uFEFF \"" + text + "\"\r\n")).isEqualTo(duration);
        assertThat(Durations.format(duration)).isEqualTo(written);
        assertThat(Durations.parse(written)).isEqualTo(duration);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''                      | is not a duration
            s                       | is not a duration
            -5s                     | is not a duration
            PT-5S                   | is not a duration
            \u0665s                 | is not a duration
            1 5s                    | is not a duration
            5 m s                   | is not a duration
            1:30                    | is not a duration
            1e3                     | The units are
            1y                      | The units are
            1mo                     | The units are
            P1M                     | ISO 8601
            1h30                    | The unit is missing
            1,5h                    | with a point
            0,500 s                 | with a point
            1,500s                  | Leave out the comma
            3153600001s             | longer than 100 years
            99999999999999999999999 | longer than 100 years
            """)
    void refusesWhatIsInDoubt(String text, String message) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Durations.parse(text))
                .withMessageContaining(message);
    }

    @Test
    void thePlaceChoosesTheUnitOfABareNumber_andTheLimit() {
        assertThat(Durations.parse("30", ChronoUnit.MILLIS)).hasMillis(30);
        assertThat(Durations.parse("0", null)).isZero();
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Durations.parse("30", null))
                .withMessageEndingWith("The unit is missing");
        assertThat(Durations.parseAnyLength("999999d", null)).hasDays(999_999);
    }
}
