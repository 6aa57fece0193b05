package io.claviger.lab.bench.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.lab.BenchmarkResult;
import io.claviger.lab.MeasurementWindow;
import io.claviger.lab.bench.client.LockServiceAdapter.ThreadLock;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests the statistics of the loads, and one short run of a load. */
class CycleStatisticsTest {
    @Test
    void onlyWhatEndsInTheWindowCounts() {
        MeasurementWindow window = new MeasurementWindow(Long.MAX_VALUE - 5, Long.MAX_VALUE + 5);
        assertThat(window.contains(Long.MAX_VALUE - 6)).isFalse();
        assertThat(window.contains(Long.MAX_VALUE - 5)).isTrue();
        assertThat(window.contains(Long.MAX_VALUE + 4)).isTrue();
        assertThat(window.contains(Long.MAX_VALUE + 5)).isFalse();
        assertThat(window.hasEnded(Long.MAX_VALUE + 4)).isFalse();
        assertThat(window.hasEnded(Long.MAX_VALUE + 5)).isTrue();
        assertThat(new MeasurementWindow(0, 1_500_000_000).seconds()).isEqualTo(1.5);
    }

    @Test
    void aHandOffGoesToAnotherThreadThatHadAsked() {
        HandOffTracker baton = new HandOffTracker();
        long asked = System.nanoTime();
        assertThat(baton.taken(1, asked, asked)).as("nobody had it before").isEqualTo(-1);
        long released = baton.released(1);
        assertThat(baton.taken(1, asked, released + 7)).as("the same thread").isEqualTo(-1);
        released = baton.released(1);
        assertThat(baton.taken(2, released + 1, released + 7)).as("asked later").isEqualTo(-1);
        released = baton.released(2);
        assertThat(baton.taken(1, released - 1, released + 7)).isEqualTo(7);
        assertThat(baton.violations()).isZero();
    }

    @Test
    void twoHoldersAtOnceAreSeen() {
        HandOffTracker baton = new HandOffTracker();
        baton.taken(1, 0, 0);
        baton.taken(2, 0, 0);
        assertThat(baton.violations()).isEqualTo(1);
    }

    @Test
    void aThreadCyclesUntilTheWindowIsOver() throws InterruptedException {
        AtomicInteger held = new AtomicInteger();
        AtomicInteger cycles = new AtomicInteger();
        LockCycleThread thread = new LockCycleThread(0, new CountedLock(held, cycles), new HandOffTracker(), 0, 0);
        thread.run(MeasurementWindow.after(0, 500));
        assertThat(held).hasValue(0);
        assertThat(thread.cycles()).isPositive().isLessThanOrEqualTo(cycles.get());
        assertThat(thread.handOffs.getTotalCount()).isZero();
    }

    @Test
    void threadsAreAddedUpAndCompared() {
        LockCycleThread slow = new LockCycleThread(0, new CountedLock(), null, 0, 0);
        LockCycleThread fast = new LockCycleThread(1, new CountedLock(), null, 0, 0);
        slow.releases.recordValueWithCount(1_000, 10);
        fast.releases.recordValueWithCount(2_000, 15);
        CycleStatistics tally = CycleStatistics.of(List.of(slow, fast));
        BenchmarkResult line = new BenchmarkResult();
        tally.describeHandOffs(line, 0.5, new HandOffTracker());
        assertThat(tally.cycles()).isEqualTo(25);
        assertThat(line.toString())
                .contains("\"least_cycles\": 10, \"most_cycles\": 15, \"fairness\": 1.500, \"violations\": 0");
        BenchmarkResult rates = new BenchmarkResult();
        tally.describe(rates, 0.5);
        assertThat(rates.toString()).startsWith("{\"cycles_per_s\": 50.000, ").contains("\"release_max_us\": 2.000");
    }

    @Test
    void aThreadThatGotNothingMakesNoNumberOfFairness() {
        LockCycleThread starved = new LockCycleThread(0, new CountedLock(), null, 0, 0);
        LockCycleThread fed = new LockCycleThread(1, new CountedLock(), null, 0, 0);
        fed.releases.recordValue(1);
        BenchmarkResult line = new BenchmarkResult();
        CycleStatistics.of(List.of(starved, fed)).describeHandOffs(line, 1, new HandOffTracker());
        assertThat(line.toString()).contains("\"fairness\": null");
    }

    private record CountedLock(AtomicInteger held, AtomicInteger cycles) implements ThreadLock {
        CountedLock() {
            this(new AtomicInteger(), new AtomicInteger());
        }

        @Override
        public void acquire() {
            held.incrementAndGet();
        }

        @Override
        public void release() {
            held.decrementAndGet();
            cycles.incrementAndGet();
        }

        @Override
        public void close() {
            // There is nothing to close.
        }
    }
}
