package io.claviger.server.wire;

import java.util.concurrent.Executor;

/**
 * Knows the client frame that a response names (S7). The client counts its validity from the sending of this frame. So
 * the frame must have been applied before the engine caused the response. The engine may deliver a notice later in the
 * same turn as the command that caused it. So a frame counts as applied only from the next turn on.
 *
 * <p>Confined to the thread of its {@link NativeSessions}.
 */
final class AppliedFrames {
    private final Executor turns;
    private final Runnable raiseTask = this::raiseInTurn;

    /** The newest frame whose commands are answered. */
    private long answered;

    private long applied;
    private long raiseTo;
    private boolean raiseScheduled;

    /** @param turns runs a task in a later turn */
    AppliedFrames(Executor turns) {
        this.turns = turns;
    }

    /** Starts with the first frame of a connection. */
    void begin(long first) {
        applied = first - 1;
        answered = applied;
    }

    /** Returns the number of the frame that responses name now. */
    long newest() {
        return applied;
    }

    /** Records that all commands of a frame are answered. A frame without commands never counts. */
    void answered(long number) {
        answered = Math.max(answered, number);
        if (!raiseScheduled) {
            scheduleRaise();
        }
    }

    private void scheduleRaise() {
        raiseScheduled = true;
        raiseTo = answered;
        turns.execute(raiseTask);
    }

    private void raiseInTurn() {
        raiseScheduled = false;
        applied = raiseTo;
        if (answered > raiseTo) {
            scheduleRaise();
        }
    }
}
