package io.claviger.server.cluster.survey;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class LagThresholdTest {
    private long nowNanos = -5;
    private final LagThreshold pace = new LagThreshold(Duration.ofNanos(10), () -> nowNanos);

    @Test
    void anEntryIsDueAfterTheLimit_howeverManyThereAre() {
        assertThat(pace.requiredIndex(7, true)).isEqualTo(7);
        assertThat(pace.requiredIndex(1_000_000, true)).isEqualTo(7);
        nowNanos += 9;
        assertThat(pace.requiredIndex(1_000_001, true)).isEqualTo(7);
        nowNanos += 1;
        assertThat(pace.requiredIndex(1_000_001, true)).isEqualTo(1_000_000);
    }

    @Test
    void entriesThatWereMissedWithoutALeaderAreDueAtOnce_andDroppedOnesNever() {
        pace.requiredIndex(7, false);
        assertThat(pace.requiredIndex(500, true)).isEqualTo(500);
        assertThat(pace.requiredIndex(498, true)).isEqualTo(498);
    }
}
