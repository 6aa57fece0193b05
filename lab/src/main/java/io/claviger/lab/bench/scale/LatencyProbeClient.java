package io.claviger.lab.bench.scale;

import io.claviger.Lease;
import io.claviger.LockClient;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/**
 * A client that measures how long other work on a server delays its requests. It holds one lock all the time, and takes
 * and releases a second one.
 */
final class LatencyProbeClient implements AutoCloseable {
    private static final long PAUSE_NANOS = 5_000_000;

    private final LockClient client;
    private final Lease kept;

    /** Work that may delay other clients. */
    interface MeasuredWork {
        void run() throws IOException, InterruptedException;
    }

    /** How long some work took, and how long a request of this client waited at most meanwhile. */
    record WorkTimings(double seconds, double maxWaitSeconds) {}

    LatencyProbeClient(String url) {
        client = LockClient.connect(url);
        kept = client.lock("kept").tryAcquire().orElseThrow();
    }

    WorkTimings during(MeasuredWork work) throws IOException, InterruptedException {
        AtomicBoolean done = new AtomicBoolean();
        CompletableFuture<Long> maxWait = CompletableFuture.supplyAsync(() -> maxWaitNanos(done));
        long begin = System.nanoTime();
        try {
            work.run();
        } finally {
            done.set(true);
        }
        return new WorkTimings((System.nanoTime() - begin) / 1e9, maxWait.join() / 1e9);
    }

    private long maxWaitNanos(AtomicBoolean done) {
        long maxWait = 0;
        do {
            long requestedNanos = System.nanoTime();
            Lease lease = client.lock("passing").tryAcquire().orElseThrow();
            long granted = System.nanoTime();
            lease.release();
            maxWait = Math.max(maxWait, Math.max(granted - requestedNanos, System.nanoTime() - granted));
            LockSupport.parkNanos(PAUSE_NANOS);
        } while (!done.get());
        return maxWait;
    }

    boolean hasItsLock() {
        return kept.isValid();
    }

    @Override
    public void close() {
        client.close();
    }
}
