package io.claviger.lab.bench.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.lab.bench.dynamodb.TableHandOff.HoldPeriod;
import java.util.List;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;

class TableHandOffTest {
    private final Histogram latencies = new Histogram(3);

    @Test
    void timeFromReleaseToGrantOfWhoeverWaitedCounts() {
        List<HoldPeriod> all = List.of(new HoldPeriod(0, 0, 1, 10), new HoldPeriod(1, 5, 17, 30));
        assertThat(TableHandOff.pair(all, latencies)).isZero();
        assertThat(latencies.getTotalCount()).isEqualTo(1);
        assertThat(latencies.getMaxValue()).isEqualTo(7);
    }

    @Test
    void whoDidNotWaitOrFollowsItselfDoesNotCount() {
        List<HoldPeriod> all =
                List.of(new HoldPeriod(0, 0, 1, 10), new HoldPeriod(0, 11, 12, 20), new HoldPeriod(1, 25, 26, 30));
        assertThat(TableHandOff.pair(all, latencies)).isZero();
        assertThat(latencies.getTotalCount()).isZero();
    }

    @Test
    void twoAtOnceAreTold() {
        List<HoldPeriod> all = List.of(new HoldPeriod(1, 5, 9, 30), new HoldPeriod(0, 0, 1, 10));
        assertThat(TableHandOff.pair(all, latencies)).isEqualTo(1);
    }
}
