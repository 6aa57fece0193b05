package io.claviger.client;

import io.claviger.spi.TimeSource;
import java.util.function.BooleanSupplier;

/**
 * Decides whether the requests of a few busy threads leave in one frame, so that they share one write to the server's disk.
 *
 * <p>Otherwise such threads form groups, and each group waits for the write of another one. While they are gathered, only one frame
 * is under way. The next one leaves when all callers that were just answered have asked again, or after a short wait.
 *
 * <p>That pays only if responses are slow, and the callers ask again at once. So after a caller has stayed away, a growing number of
 * responses go without gathering, as in {@link Polling}. Guarded by its owner.
 */
final class Gathering {
    /** More callers fill their frames anyway, and the second frame keeps the disk busy. */
    private static final int MAX_CALLERS = 8;

    /** A response that takes longer has probably waited for a disk. */
    private static final long SLOW_NANOS = 120_000;

    /** How long a frame may wait for callers. A later one joins the next frame. */
    private static final long WAIT_NANOS = 100_000;

    /** A caller that has not asked again after this time has other work to do. */
    private static final long RETURN_NANOS = 300_000;

    /** Longer response times count as this, so that the mean soon forgets a stall. */
    private static final long LONGEST_NANOS = 1_000_000;

    private static final int MEAN_OF = 16;

    private final TimeSource time;
    private final BooleanSupplier isShared;
    private final Polling backoff = new Polling(RETURN_NANOS);

    private long meanResponseNanos;
    private long answeredAtNanos;
    private boolean active;

    /** How many callers were answered, and have not asked again. */
    private int missing;

    /** Creates the rule for a connection; see {@link Connector#isShared}. */
    Gathering(TimeSource time, BooleanSupplier isShared) {
        this.time = time;
        this.isShared = isShared;
    }

    /**
     * Notes a response.
     *
     * @param sentNanos when its request was sent
     * @param open how many other requests are unsent or unanswered
     */
    void answered(long sentNanos, int open) {
        if (open + missing >= MAX_CALLERS || !isShared.getAsBoolean()) {
            stop();
            return;
        }
        long now = time.nanoTime();
        checkReturn(now);
        meanResponseNanos += (Math.min(now - sentNanos, LONGEST_NANOS) - meanResponseNanos) / MEAN_OF;
        if (meanResponseNanos < SLOW_NANOS || open + missing == 0) {
            stop();
        } else if (backoff.allowedNanos() == 0) {
            backoff.waited(0);
        } else {
            active = true;
            missing++;
            answeredAtNanos = now;
        }
    }

    /** Notes a new request. */
    void asked() {
        if (missing > 0) {
            long now = time.nanoTime();
            checkReturn(now);
            if (missing > 0 && --missing == 0) {
                backoff.waited(now - answeredAtNanos);
            }
        }
    }

    private void checkReturn(long now) {
        if (missing > 0 && now - answeredAtNanos >= RETURN_NANOS) {
            backoff.waited(now - answeredAtNanos);
            stop();
        }
    }

    /** Lets requests leave as usual, until the next response. */
    void stop() {
        active = false;
        missing = 0;
    }

    /** Returns whether new requests wait while a frame is under way. */
    boolean isActive() {
        return active;
    }

    /** Returns whether the next frame should wait a moment for more callers. */
    boolean awaitsCallers() {
        return missing > 0 && time.nanoTime() - answeredAtNanos < Math.min(WAIT_NANOS, meanResponseNanos / 2);
    }
}
