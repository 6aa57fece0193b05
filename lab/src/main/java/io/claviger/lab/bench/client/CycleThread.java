package io.claviger.lab.bench.client;

import io.claviger.lab.MeasurementWindow;
import io.claviger.lab.bench.client.LockService.ThreadLock;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/** A thread that acquires and releases a lock until the measurement ends, and counts the cycles. */
final class CycleThread {
    final Histogram acquires = new Histogram(3);
    final Histogram releases = new Histogram(3);
    final Histogram handOffs = new Histogram(3);
    private final int number;
    private final ThreadLock lock;
    private final @Nullable Baton baton;
    private final long workMillis;

    CycleThread(int number, ThreadLock lock, @Nullable Baton baton, long workMillis) {
        this.workMillis = workMillis;
        this.number = number;
        this.lock = lock;
        this.baton = baton;
    }

    long cycles() {
        return releases.getTotalCount();
    }

    void run(MeasurementWindow window) throws InterruptedException {
        long end = System.nanoTime();
        while (!window.hasEnded(end)) {
            long asked = System.nanoTime();
            lock.acquire();
            long got = System.nanoTime();
            long handOff = baton == null ? -1 : baton.taken(number, asked, got);
            work();
            long given = baton == null ? System.nanoTime() : baton.released(number);
            lock.release();
            end = System.nanoTime();
            if (window.contains(end)) {
                acquires.recordValue(got - asked);
                releases.recordValue(end - given);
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
