package io.claviger.lab.bench.scale;

import io.claviger.Lease;
import io.claviger.LockClient;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/** Another client of a server. It holds one lock all the time, and takes and releases a second one. */
final class Bystander implements AutoCloseable {
    private static final long PAUSE_NANOS = 5_000_000;

    private final LockClient client;
    private final Lease kept;

    /** Work that may delay other clients. */
    interface Work {
        void run() throws IOException, InterruptedException;
    }

    /** How long some work took, and how long a request of this client waited at most meanwhile. */
    record Times(double seconds, double longestWaitSeconds) {}

    Bystander(String url) {
        client = LockClient.connect(url);
        kept = client.lock("kept").tryAcquire().orElseThrow();
    }

    Times during(Work work) throws IOException, InterruptedException {
        AtomicBoolean done = new AtomicBoolean();
        CompletableFuture<Long> longest = CompletableFuture.supplyAsync(() -> longestWaitNanos(done));
        long begin = System.nanoTime();
        try {
            work.run();
        } finally {
            done.set(true);
        }
        return new Times((System.nanoTime() - begin) / 1e9, longest.join() / 1e9);
    }

    private long longestWaitNanos(AtomicBoolean done) {
        long longest = 0;
        do {
            long asked = System.nanoTime();
            Lease lease = client.lock("passing").tryAcquire().orElseThrow();
            long granted = System.nanoTime();
            lease.release();
            longest = Math.max(longest, Math.max(granted - asked, System.nanoTime() - granted));
            LockSupport.parkNanos(PAUSE_NANOS);
        } while (!done.get());
        return longest;
    }

    boolean hasItsLock() {
        return kept.isValid();
    }

    @Override
    public void close() {
        client.close();
    }
}
