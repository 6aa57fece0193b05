package io.claviger.cli.bench;

import io.claviger.ClavigerException;
import io.claviger.DistributedLock;
import io.claviger.Lease;
import io.claviger.LockClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs threads that each take a lock and release it in a loop. The load counts the cycles after a warm-up, and measures
 * the duration of each acquire.
 *
 * <p>If all threads use the same name, it also measures hand-offs between them. A hand-off lasts from the call of
 * release to the return of acquire in another thread that was already waiting.
 */
final class BenchLoadGenerator {
    private static final long STOP_LIMIT_NANOS = 2_000_000_000L;
    private static final long POLL_INTERVAL_MILLIS = 100;

    private final List<LockCycleWorker> workers = new ArrayList<>();
    private final long beginNanos;
    private final long endNanos;
    private final long countedNanos;

    /**
     * The previous holder of the lock. The lock guards this field and the next one. They are volatile in case the lock
     * does not work.
     */
    private volatile @Nullable LockCycleWorker lastHolder;

    private volatile long lastReleaseNanos;
    private volatile long stoppedNanos;
    private volatile boolean stopped;
    private volatile @Nullable ClavigerException failure;

    /**
     * The results of one measurement.
     *
     * @param fairness the most cycles of any thread, divided by the fewest of any thread; infinite if a thread had none
     */
    record LoadResult(
            int threads,
            double cyclesPerSecond,
            LatencyPercentiles acquire,
            double handOffsPerSecond,
            LatencyPercentiles handOff,
            double fairness) {}

    /** Percentiles in microseconds; NaN if nothing was measured. */
    record LatencyPercentiles(double p50Micros, double p99Micros) {
        static LatencyPercentiles of(List<LatencyReservoir> parts) {
            long[] sorted = LatencyReservoir.sorted(parts);
            return new LatencyPercentiles(percentile(sorted, 50), percentile(sorted, 99));
        }

        private static double percentile(long[] sorted, int percent) {
            return sorted.length == 0 ? Double.NaN : sorted[(int) ((sorted.length - 1L) * percent / 100)] / 1e3;
        }
    }

    /** @param names one lock name for each thread */
    BenchLoadGenerator(LockClient client, List<String> names, Duration warmUp, Duration counted) {
        this.beginNanos = System.nanoTime() + warmUp.toNanos();
        this.countedNanos = counted.toNanos();
        this.endNanos = beginNanos + countedNanos;
        names.forEach(name -> workers.add(new LockCycleWorker(client.lock(name))));
    }

    /**
     * Runs the load. <b>Blocks</b> until the measurement ends or {@link #stop} is called.
     *
     * @throws ClavigerException if a lock could not be taken
     */
    LoadResult run() throws InterruptedException {
        workers.forEach(Thread::start);
        for (LockCycleWorker worker : workers) {
            while (worker.isAlive() && !isGivenUp()) {
                worker.join(POLL_INTERVAL_MILLIS);
            }
        }
        ClavigerException failed = failure;
        if (failed != null && !stopped) {
            throw failed;
        }
        return result();
    }

    /** Signals all threads to end. */
    void stop() {
        stoppedNanos = System.nanoTime();
        stopped = true;
        workers.forEach(Thread::interrupt);
    }

    /**
     * Returns whether to stop waiting for the threads, 2 s after {@link #stop}. A server that no longer responds can
     * block them. As daemon threads they do not keep the JVM alive.
     */
    private boolean isGivenUp() {
        return stopped && System.nanoTime() - stoppedNanos > STOP_LIMIT_NANOS;
    }

    private LoadResult result() {
        double seconds = countedNanos / 1e9;
        List<LatencyReservoir> acquires =
                workers.stream().map(worker -> worker.acquires).toList();
        List<LatencyReservoir> handOffs =
                workers.stream().map(worker -> worker.handOffs).toList();
        long cycles = acquires.stream().mapToLong(LatencyReservoir::count).sum();
        long maxCycles =
                acquires.stream().mapToLong(LatencyReservoir::count).max().orElse(0);
        long minCycles =
                acquires.stream().mapToLong(LatencyReservoir::count).min().orElse(0);
        return new LoadResult(
                workers.size(),
                cycles / seconds,
                LatencyPercentiles.of(acquires),
                handOffs.stream().mapToLong(LatencyReservoir::count).sum() / seconds,
                LatencyPercentiles.of(handOffs),
                (double) maxCycles / minCycles);
    }

    /** Takes and releases one lock in a loop. */
    private final class LockCycleWorker extends Thread {
        private final DistributedLock lock;
        private final LatencyReservoir acquires = new LatencyReservoir();
        private final LatencyReservoir handOffs = new LatencyReservoir();

        LockCycleWorker(DistributedLock lock) {
            super("bench");
            setDaemon(true);
            this.lock = lock;
        }

        @Override
        public void run() {
            try {
                long now = System.nanoTime();
                while (!stopped && failure == null && now - endNanos < 0) {
                    now = cycle();
                }
            } catch (InterruptedException e) {
                // stop() interrupts this thread.
            } catch (ClavigerException e) {
                failure = e;
            }
        }

        private long cycle() throws InterruptedException {
            long requestedNanos = System.nanoTime();
            Lease lease = lock.acquire();
            long grantedNanos = System.nanoTime();
            boolean isHandOff = lastHolder != null && lastHolder != this && requestedNanos - lastReleaseNanos <= 0;
            long handOff = grantedNanos - lastReleaseNanos;
            lastHolder = this;
            long releasedNanos = System.nanoTime();
            lastReleaseNanos = releasedNanos;
            lease.close();
            long end = System.nanoTime();
            if (end - beginNanos >= 0 && end - endNanos < 0) {
                acquires.add(grantedNanos - requestedNanos);
                if (isHandOff) {
                    handOffs.add(handOff);
                }
            }
            return end;
        }
    }
}
