package io.claviger.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.EndedGrant.Cause;
import io.claviger.server.metrics.LockRateTimeSeries.RateSample;
import java.util.List;
import org.assertj.core.data.Percentage;
import org.junit.jupiter.api.Test;

/** Tests the counters behind the charts. */
class LockRateTimeSeriesTest {
    private static final long MILLISECOND = 1_000_000;

    private final LockMetrics metrics = new LockMetrics();

    @Test
    void aSecondHasItsOwnCountsAndTheTimesOfTheLastTen() {
        for (int i = 1; i <= 100; i++) {
            metrics.granted(i * MILLISECOND);
        }
        metrics.granted(0);
        metrics.ended(Cause.RELEASED, 2_000 * MILLISECOND);
        metrics.rates().tick(1_000);
        metrics.rates().tick(2_000);
        List<RateSample> seconds = metrics.rates().after(0);
        assertThat(seconds).extracting(RateSample::grants).containsExactly(101L, 0L);
        assertThat(seconds).extracting(RateSample::handOffs).containsExactly(100L, 0L);
        RateSample quiet = seconds.get(1);
        assertThat(quiet.waitP50()).isCloseTo(50, Percentage.withPercentage(5));
        assertThat(quiet.waitP99()).isCloseTo(99, Percentage.withPercentage(5));
        assertThat(quiet.holdP50()).isBetween(1_500.0, 2_000.0);
        assertThat(metrics.rates().after(1_000)).containsExactly(quiet);
    }

    @Test
    void fiveMinutesAreKeptAndAQuietServerHasNoTimes() {
        metrics.granted(0);
        for (int i = 1; i <= 400; i++) {
            metrics.rates().tick(i * 1_000L);
        }
        List<RateSample> seconds = metrics.rates().after(0);
        assertThat(seconds).hasSize(LockRateTimeSeries.SECONDS);
        assertThat(seconds.get(0).timeMillis()).isEqualTo(101_000);
        assertThat(seconds.get(299).waitP50()).isNull();
    }

    @Test
    void theLongestTimesHaveABucketToo() {
        TimeHistogram times = new TimeHistogram();
        times.record(Long.MAX_VALUE);
        long[] counts = times.counts();
        assertThat(counts[counts.length - 1]).isEqualTo(1);
        assertThat(TimeHistogram.quantileMillis(counts, 0.5)).isPositive();
        assertThat(TimeHistogram.boundSeconds(counts.length - 1)).isInfinite();
    }
}
