package io.claviger.lab.bench.client;

import io.claviger.lab.BenchmarkResult;
import java.util.Collection;
import org.HdrHistogram.Histogram;

/** The sums over all threads of a measurement. */
final class CycleStatistics {
    private final Histogram acquires = new Histogram(3);
    private final Histogram releases = new Histogram(3);
    private final Histogram handOffs = new Histogram(3);
    private long minCycles = Long.MAX_VALUE;
    private long maxCycles;

    static CycleStatistics of(Collection<LockCycleThread> threads) {
        CycleStatistics statistics = new CycleStatistics();
        threads.forEach(statistics::add);
        return statistics;
    }

    private void add(LockCycleThread thread) {
        acquires.add(thread.acquires);
        releases.add(thread.releases);
        handOffs.add(thread.handOffs);
        minCycles = Math.min(minCycles, thread.cycles());
        maxCycles = Math.max(maxCycles, thread.cycles());
    }

    long cycles() {
        return releases.getTotalCount();
    }

    /** Adds the rates and times to a result. */
    void describe(BenchmarkResult line, double seconds) {
        line.put("cycles_per_s", cycles() / seconds).put("acquire", acquires).put("release", releases);
    }

    /** Adds the time of each acquire. With a distant server, one measurement has too few for percentiles. */
    void listAcquires(BenchmarkResult line) {
        line.putAll("acquires_us", acquires);
    }

    /**
     * Adds the results that exist only if all threads use the same lock. Fairness is the largest number of cycles of any thread, divided by
     * the smallest.
     */
    void describeHandOffs(BenchmarkResult line, double seconds, HandOffTracker handOffTracker) {
        line.put("handoffs_per_s", handOffs.getTotalCount() / seconds)
                .put("handoff", handOffs)
                .put("least_cycles", minCycles)
                .put("most_cycles", maxCycles)
                .put("fairness", (double) maxCycles / minCycles)
                .put("violations", handOffTracker.violations());
    }
}
