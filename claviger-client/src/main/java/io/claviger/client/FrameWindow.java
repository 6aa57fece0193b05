package io.claviger.client;

import io.claviger.spi.TimeSource;
import java.util.ArrayDeque;

/**
 * Decides whether another frame with new requests may be in flight. Otherwise the requests wait, and share the next frame and its
 * cost.
 *
 * <p>The <i>narrow</i> window has a few frames, which keep a near server busy. With a distant one, requests would wait for each
 * other's round trips. So the <i>wide</i> window has a frame for each 0.1 ms that the fastest command of this connection has taken.
 * A large fixed window, or a frame every 0.1 ms, is slower with a near server.
 *
 * <p>In an outage, only a request that was not sent can fail at the connect timeout. So unless the client has
 * {@link RemoteConfig.Builder#eagerSend}, the wide window takes only requests that {@linkplain PendingRequest#maySendEarly are safe to
 * give up}. They are <i>early</i>, and count as unsent until the narrow window has room for them. Guarded by its owner's lock.
 */
final class FrameWindow {
    private static final long NANOS_PER_FRAME = 100_000;

    /** With faster commands, CPU time limits the rate, and early frames only cost more of it. */
    private static final long EARLY_FROM_NANOS = 1_000_000;

    /** A command that takes longer has met a stall, and tells nothing about the distance. */
    private static final long FARTHEST_NANOS = 400_000_000;

    /**
     * The window is narrow while its oldest frame takes this many times as long as the fastest command. The server may be gone, and
     * only a request that was not sent can time out.
     */
    private static final int OVERDUE_FACTOR = 4;

    /** The window is also narrow with this many bytes in flight, because a heartbeat travels behind them. */
    private static final int WIDE_BYTES = 32 * 1024;

    /** The requests that may use the wide window. */
    enum WideFor {
        NONE,
        EARLY,
        ALL;

        /** A session without a time to live ends with its connection. Its grants can outlast it (S17), and cannot be undone then. */
        static WideFor of(ClientSettings settings) {
            return settings.eagerSend() ? ALL : settings.sessionTtl().isZero() ? NONE : EARLY;
        }
    }

    private record Frame(long lastRequest, long sentNanos, int bytes) {}

    private final TimeSource time;
    private final int narrowFrames;
    private final WideFor wideFor;
    private final ArrayDeque<Frame> frames = new ArrayDeque<>();
    private long bytes;

    /** The number of the last request in each frame of the narrow window. Early frames join it as one. */
    private final ArrayDeque<Long> narrow = new ArrayDeque<>();

    /** 0 = unknown. */
    private long fastestNanos;

    /** Creates a window that always allows {@code narrowFrames}; see {@link Connector#framesUnderWay}. */
    FrameWindow(TimeSource time, int narrowFrames, WideFor wideFor) {
        this.time = time;
        this.narrowFrames = narrowFrames;
        this.wideFor = wideFor;
    }

    boolean isEmpty() {
        return frames.isEmpty();
    }

    /** Returns whether a frame with any requests may be sent. */
    boolean hasRoom() {
        return narrow.size() < narrowFrames || (wideFor == WideFor.ALL && hasEarlyRoom());
    }

    /** Returns whether the wide window has room. */
    boolean hasEarlyRoom() {
        return (wideFor == WideFor.ALL || (wideFor == WideFor.EARLY && fastestNanos >= EARLY_FROM_NANOS))
                && frames.size() < fastestNanos / NANOS_PER_FRAME
                && bytes < WIDE_BYTES
                && (frames.isEmpty()
                        || time.nanoTime() - frames.getFirst().sentNanos() < OVERDUE_FACTOR * fastestNanos);
    }

    /** Returns whether a request in flight is early. */
    boolean isEarly(long request) {
        return narrow.isEmpty() || request > narrow.getLast();
    }

    /** Records a frame, with the number of its last request. Unless it is early, it takes all early frames into the narrow window. */
    void sent(long lastRequest, long sentNanos, int frameBytes, boolean isEarly) {
        frames.add(new Frame(lastRequest, sentNanos, frameBytes));
        bytes += frameBytes;
        if (!isEarly) {
            narrow.add(lastRequest);
        }
    }

    /** Takes the early frames into the narrow window, if it has room. */
    void admitEarly() {
        if (narrow.size() < narrowFrames
                && !frames.isEmpty()
                && isEarly(frames.getLast().lastRequest())) {
            narrow.add(frames.getLast().lastRequest());
        }
    }

    /** Records that all requests up to this number have their responses. */
    void completedUpTo(long request) {
        while (!frames.isEmpty() && frames.getFirst().lastRequest() <= request) {
            bytes -= frames.removeFirst().bytes();
        }
        while (!narrow.isEmpty() && narrow.getFirst() <= request) {
            narrow.removeFirst();
        }
    }

    /** Records the response to a command that was sent at this time. Queries do not count, because they need no disk. */
    void commandCompleted(long sentNanos) {
        long nanos = Math.max(1, time.nanoTime() - sentNanos);
        if (nanos < (fastestNanos == 0 ? FARTHEST_NANOS : fastestNanos)) {
            fastestNanos = nanos;
        }
    }

    /** Forgets the distance, because the next connection may have another server. */
    void reconnected() {
        fastestNanos = 0;
    }
}
