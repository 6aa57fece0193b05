package io.claviger.lab.bench.scale;

import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import io.claviger.engine.Command;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Opens many sessions, whose clients then vanish. */
final class SessionExpiryBenchmark {
    private static final int CONNECTIONS = 50;

    /** The measurement of an expiry begins this long before it. */
    private static final long LEAD_NANOS = 200_000_000;

    private static final int POLL_MILLIS = 20;

    private final int port;
    private final String url;

    /** The time that the last sessions took to open, for each. */
    private long nanosEach;

    SessionExpiryBenchmark(int port, String url) {
        this.port = port;
        this.url = url;
    }

    private interface SessionOpener {
        BulkCommandSession open(int number) throws IOException;
    }

    /** Opens sessions that last for ten minutes. */
    void open(int count) {
        openAll(count, number -> new BulkCommandSession(port));
    }

    /** Opens sessions that have a lock each and the same deadline, and measures the other client while they expire. */
    LatencyProbeClient.WorkTimings expire(int count, LatencyProbeClient other)
            throws IOException, InterruptedException {
        try (RemoteAdmin admin = RemoteConfig.parse(url).connectAdmin()) {
            int before = admin.status().sessions();
            while (true) {
                long deadline = System.nanoTime() + count * nanosEach * 2 + EngineLimits.MIN_SESSION_TTL_NANOS;
                openAll(count, number -> openWithLock(number, deadline));
                long left = deadline - System.nanoTime();
                // Otherwise the last sessions have a later deadline. The next attempt knows the time that it needs.
                boolean isInTime = left >= EngineLimits.MIN_SESSION_TTL_NANOS;
                TimeUnit.NANOSECONDS.sleep(left - LEAD_NANOS);
                LatencyProbeClient.WorkTimings times = other.during(() -> {
                    while (admin.status().sessions() > before) {
                        Thread.sleep(POLL_MILLIS);
                    }
                });
                if (isInTime) {
                    return times;
                }
            }
        }
    }

    private BulkCommandSession openWithLock(int number, long deadline) throws IOException {
        BulkCommandSession session = new BulkCommandSession(
                port, "", () -> Math.max(EngineLimits.MIN_SESSION_TTL_NANOS, deadline - System.nanoTime()));
        Command acquire = new Command.Acquire(
                Origin.NONE, "expiring-" + number, new OwnerKey(1, number), 1, 1, 0, Command.Waiting.NEVER);
        session.apply(1, only -> acquire, Event.Granted.class);
        return session;
    }

    private void openAll(int count, SessionOpener opener) {
        long begin = System.nanoTime();
        ExecutorService threads = Executors.newFixedThreadPool(CONNECTIONS);
        try {
            IntStream.range(0, count)
                    .mapToObj(number -> CompletableFuture.runAsync(() -> openAndLeave(opener, number), threads))
                    .toList()
                    .forEach(CompletableFuture::join);
        } finally {
            threads.shutdownNow();
        }
        nanosEach = (System.nanoTime() - begin) / count;
    }

    private static void openAndLeave(SessionOpener opener, int number) {
        try {
            opener.open(number).close();
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }
}
