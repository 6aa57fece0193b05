package io.claviger.server.cluster.survey;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class PaceTest {
    private long nowNanos = -5;
    private final Pace pace = new Pace(Duration.ofNanos(10), () -> nowNanos);

    @Test
    void anEntryIsDueAfterTheLimit_howeverManyThereAre() {
        assertThat(pace.due(7, true)).isEqualTo(7);
        assertThat(pace.due(1_000_000, true)).isEqualTo(7);
        nowNanos += 9;
        assertThat(pace.due(1_000_001, true)).isEqualTo(7);
        nowNanos += 1;
        assertThat(pace.due(1_000_001, true)).isEqualTo(1_000_000);
    }

    @Test
    void entriesThatWereMissedWithoutALeaderAreDueAtOnce_andDroppedOnesNever() {
        pace.due(7, false);
        assertThat(pace.due(500, true)).isEqualTo(500);
        assertThat(pace.due(498, true)).isEqualTo(498);
    }
}
