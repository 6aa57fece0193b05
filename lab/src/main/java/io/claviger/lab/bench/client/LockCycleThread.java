package io.claviger.lab.bench.client;

import io.claviger.lab.MeasurementWindow;
import io.claviger.lab.bench.client.LockServiceAdapter.ThreadLock;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/** A thread that acquires and releases a lock until the measurement ends, and counts the cycles. */
final class LockCycleThread {
    final Histogram acquires = new Histogram(3);
    final Histogram releases = new Histogram(3);
    final Histogram handOffs = new Histogram(3);
    private final int number;
    private final ThreadLock lock;
    private final @Nullable HandOffTracker handOffTracker;
    private final long workMillis;
    private final long pauseNanos;

    LockCycleThread(
            int number, ThreadLock lock, @Nullable HandOffTracker handOffTracker, long workMillis, long pauseMillis) {
        this.pauseNanos = TimeUnit.MILLISECONDS.toNanos(pauseMillis);
        this.workMillis = workMillis;
        this.number = number;
        this.lock = lock;
        this.handOffTracker = handOffTracker;
    }

    long cycles() {
        return releases.getTotalCount();
    }

    void run(MeasurementWindow window) throws InterruptedException {
        long end = System.nanoTime();
        while (!window.hasEnded(end)) {
            if (pauseNanos > 0) {
                // Thread.sleep has whole milliseconds.
                LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(pauseNanos));
            }
            long requestedNanos = System.nanoTime();
            lock.acquire();
            long grantedNanos = System.nanoTime();
            long handOff = handOffTracker == null ? -1 : handOffTracker.taken(number, requestedNanos, grantedNanos);
            work();
            long releasedNanos = handOffTracker == null ? System.nanoTime() : handOffTracker.released(number);
            lock.release();
            end = System.nanoTime();
            if (window.contains(end)) {
                acquires.recordValue(grantedNanos - requestedNanos);
                releases.recordValue(end - releasedNanos);
                if (handOff >= 0) {
                    handOffs.recordValue(handOff);
                }
            }
            work();
        }
    }

    private void work() throws InterruptedException {
        if (workMillis > 0) {
            Thread.sleep(workMillis);
        }
    }
}
