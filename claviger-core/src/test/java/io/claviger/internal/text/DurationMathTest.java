package io.claviger.internal.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Test;

class DurationMathTest {
    @Test
    void itAgreesWithTheJdk() {
        Random random = new Random(1);
        for (int i = 0; i < 1_000; i++) {
            Duration time =
                    Duration.ofSeconds(random.nextLong(1L << random.nextInt(40)), random.nextInt(1_000_000_000));
            int number = 1 + random.nextInt(1_000);
            assertThat(DurationMath.times(time, number)).isEqualTo(time.multipliedBy(number));
            assertThat(DurationMath.part(time, number)).isEqualTo(time.dividedBy(number));
        }
    }
}
