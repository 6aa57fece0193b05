package io.claviger.client;

import io.claviger.spi.TimeSource;
import java.util.function.BooleanSupplier;

/**
 * Decides whether the requests of a few busy threads leave in one frame, so that they share one write to the server's disk.
 *
 * <p>Otherwise such threads form groups, and each group waits for the write of another one. During batching, only one
 * frame is in flight. The next one leaves when all callers that have just got a response have sent their next request,
 * or after a short wait. With {@link FrameWindow} alone, four busy threads lose a quarter of their rate. With always one frame in
 * flight, callers that pause would wait a round trip longer. Only the client knows who is about to ask.
 *
 * <p>That helps only if responses are slow, and the callers send their next request at once. So after a caller has not
 * done so, batching backs off for a growing number of responses, as in {@link SpinWaitPolicy}. Guarded by its owner's
 * lock.
 */
final class RequestBatchingPolicy {
    /** More callers fill their frames anyway, and the second frame keeps the disk busy. */
    private static final int MAX_CALLERS = 8;

    /** A response that takes longer has probably waited for a disk. */
    private static final long SLOW_NANOS = 120_000;

    /** How long a frame may wait for callers. A later one joins the next frame. */
    private static final long WAIT_NANOS = 100_000;

    /** A caller that has not sent its next request after this time has other work to do. */
    private static final long RETURN_NANOS = 300_000;

    /** Longer response times count as this, so that the mean soon forgets a stall. */
    private static final long MAX_SAMPLE_NANOS = 1_000_000;

    private static final int MEAN_SAMPLES = 16;

    private final TimeSource time;
    private final BooleanSupplier isShared;
    private final SpinWaitPolicy backoff = new SpinWaitPolicy(RETURN_NANOS);

    private long meanResponseNanos;
    private long lastResponseNanos;
    private boolean active;

    /** How many callers have got a response, and have not sent their next request. */
    private int expectedCallers;

    /** Creates the policy for a connection; see {@link Connector#isShared}. */
    RequestBatchingPolicy(TimeSource time, BooleanSupplier isShared) {
        this.time = time;
        this.isShared = isShared;
    }

    /**
     * Records a response.
     *
     * @param sentNanos when its request was sent
     * @param open how many other requests are unsent or in flight
     */
    void onResponse(long sentNanos, int open) {
        if (open + expectedCallers >= MAX_CALLERS || !isShared.getAsBoolean()) {
            stop();
            return;
        }
        long now = time.nanoTime();
        checkReturn(now);
        meanResponseNanos += (Math.min(now - sentNanos, MAX_SAMPLE_NANOS) - meanResponseNanos) / MEAN_SAMPLES;
        if (meanResponseNanos < SLOW_NANOS || open + expectedCallers == 0) {
            stop();
        } else if (backoff.allowedNanos() == 0) {
            backoff.waited(0);
        } else {
            active = true;
            expectedCallers++;
            lastResponseNanos = now;
        }
    }

    /** Records a new request. */
    void onRequest() {
        if (expectedCallers > 0) {
            long now = time.nanoTime();
            checkReturn(now);
            if (expectedCallers > 0 && --expectedCallers == 0) {
                backoff.waited(now - lastResponseNanos);
            }
        }
    }

    private void checkReturn(long now) {
        if (expectedCallers > 0 && now - lastResponseNanos >= RETURN_NANOS) {
            backoff.waited(now - lastResponseNanos);
            stop();
        }
    }

    /** Lets requests leave as usual, until the next response. */
    void stop() {
        active = false;
        expectedCallers = 0;
    }

    /** Returns whether new requests wait while a frame is in flight. */
    boolean isActive() {
        return active;
    }

    /** Returns whether the next frame should wait a moment for more callers. */
    boolean awaitsCallers() {
        return expectedCallers > 0 && time.nanoTime() - lastResponseNanos < Math.min(WAIT_NANOS, meanResponseNanos / 2);
    }
}
