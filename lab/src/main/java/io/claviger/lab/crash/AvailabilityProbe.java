package io.claviger.lab.crash;

import io.claviger.ClavigerException;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.kv.Value;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;

/**
 * Measures for how long a client gets no responses, whether a fault or a busy machine is the cause. That decides
 * whether the client may lose its locks. Thread-safe.
 */
final class AvailabilityProbe implements AutoCloseable {
    /** A lease or session of 15 s survives a silence of 9.7 s: it is renewed every 5 s, and its validity ends 0.3 s early. */
    private static final long HARMLESS_MILLIS = 8_500;

    /** A loss can be noticed so long after its cause. */
    private static final long AFTERMATH_NANOS = TimeUnit.SECONDS.toNanos(15);

    private static final long PAUSE_MILLIS = 400;

    /** From the start of one completed call to the end of the next. */
    private record Silence(long endNanos, long millis) {}

    private final Queue<Silence> silences = new ConcurrentLinkedQueue<>();
    private final Thread thread;
    private volatile long requestedNanos = System.nanoTime();
    private volatile boolean closed;

    AvailabilityProbe(LockClient client) {
        thread = new Thread(() -> probeRepeatedly(client), "pulse");
        thread.setDaemon(true);
        thread.start();
    }

    private void probeRepeatedly(LockClient client) {
        try {
            while (!closed) {
                long startNanos = System.nanoTime();
                if (getsResponse(client)) {
                    Silence silence = untilNow();
                    if (silence.millis() > 2 * PAUSE_MILLIS) {
                        silences.add(silence);
                    }
                    requestedNanos = startNanos;
                }
                Thread.sleep(PAUSE_MILLIS);
            }
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        }
    }

    private static boolean getsResponse(LockClient client) {
        try {
            client.keyValues().put("pulse", Value.text(""));
            return true;
        } catch (ClavigerException failed) {
            // A server with a full disk refuses records, but must renew leases.
            return failed instanceof RejectedException;
        }
    }

    private Silence untilNow() {
        long now = System.nanoTime();
        return new Silence(now, TimeUnit.NANOSECONDS.toMillis(now - requestedNanos));
    }

    /** Returns whether a call that was made after this time got a response. */
    boolean hasResponseSince(long nanos) {
        return requestedNanos - nanos > 0;
    }

    /** Returns the longest silence that has ended after this time, or still lasts. */
    long maxSilenceMillisSince(long nanos) {
        long present = untilNow().millis();
        return silences.stream()
                .filter(silence -> silence.endNanos() - nanos > 0)
                .mapToLong(Silence::millis)
                .reduce(present, Math::max);
    }

    /** Returns whether a silence explains the loss of a lock after this time. */
    boolean explainsLossSince(long nanos) {
        return maxSilenceMillisSince(nanos - AFTERMATH_NANOS) > HARMLESS_MILLIS;
    }

    @Override
    public void close() {
        closed = true;
        thread.interrupt();
    }
}
