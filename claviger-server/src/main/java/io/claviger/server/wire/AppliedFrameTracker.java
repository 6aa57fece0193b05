package io.claviger.server.wire;

import java.util.concurrent.Executor;

/**
 * Tracks the newest applied frame of a client, which each response names (S7). The client counts its validity from the
 * sending of this frame. So the frame must have been applied before the engine caused the response. The engine may
 * deliver a notice later in the same iteration of the event loop as the command that caused it. So a frame counts as
 * applied only from the next iteration on.
 *
 * <p>Confined to the thread of its {@link NativeSessionRegistry}.
 */
final class AppliedFrameTracker {
    private final Executor loop;
    private final Runnable advanceTask = this::advance;

    /** The newest frame whose commands have completed. */
    private long completed;

    private long applied;
    private long advanceTo;
    private boolean advanceScheduled;

    /** @param loop runs a task in a later iteration of the event loop */
    AppliedFrameTracker(Executor loop) {
        this.loop = loop;
    }

    /** Starts with the first frame of a connection. */
    void begin(long first) {
        applied = first - 1;
        completed = applied;
    }

    /** Returns the number of the frame that responses name now. */
    long newest() {
        return applied;
    }

    /** Records that all commands of a frame have completed. A frame without commands never counts. */
    void completed(long number) {
        completed = Math.max(completed, number);
        if (!advanceScheduled) {
            scheduleAdvance();
        }
    }

    private void scheduleAdvance() {
        advanceScheduled = true;
        advanceTo = completed;
        loop.execute(advanceTask);
    }

    private void advance() {
        advanceScheduled = false;
        applied = advanceTo;
        if (completed > advanceTo) {
            scheduleAdvance();
        }
    }
}
