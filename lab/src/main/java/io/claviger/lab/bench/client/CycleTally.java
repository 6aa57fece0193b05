package io.claviger.lab.bench.client;

import io.claviger.lab.BenchmarkResult;
import java.util.Collection;
import org.HdrHistogram.Histogram;

/** The sums over all threads of a measurement. */
final class CycleTally {
    private final Histogram acquires = new Histogram(3);
    private final Histogram releases = new Histogram(3);
    private final Histogram handOffs = new Histogram(3);
    private long least = Long.MAX_VALUE;
    private long most;

    static CycleTally of(Collection<CycleThread> threads) {
        CycleTally tally = new CycleTally();
        threads.forEach(tally::add);
        return tally;
    }

    private void add(CycleThread thread) {
        acquires.add(thread.acquires);
        releases.add(thread.releases);
        handOffs.add(thread.handOffs);
        least = Math.min(least, thread.cycles());
        most = Math.max(most, thread.cycles());
    }

    long cycles() {
        return releases.getTotalCount();
    }

    /** Adds the rates and times to a result. */
    void describe(BenchmarkResult line, double seconds) {
        line.put("cycles_per_s", cycles() / seconds).put("acquire", acquires).put("release", releases);
    }

    /**
     * Adds the results that exist only if all threads use the same lock. Fairness is the largest number of cycles of any thread, divided by
     * the smallest.
     */
    void describeHandOffs(BenchmarkResult line, double seconds, Baton baton) {
        line.put("handoffs_per_s", handOffs.getTotalCount() / seconds)
                .put("handoff", handOffs)
                .put("least_cycles", least)
                .put("most_cycles", most)
                .put("fairness", (double) most / least)
                .put("violations", baton.violations());
    }
}
