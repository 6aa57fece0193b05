package io.claviger.cli.top;

import io.claviger.cli.process.Signals;
import java.util.Optional;

/**
 * An action that wakes the main loop of {@code top}: refresh, redraw or quit.
 *
 * @param status the exit status to end with; empty = do not end
 * @param refresh whether the view needs new data
 */
record TopLoopAction(Optional<Integer> status, boolean refresh) {
    static final TopLoopAction REFRESH = new TopLoopAction(Optional.empty(), true);
    static final TopLoopAction REDRAW = new TopLoopAction(Optional.empty(), false);
    static final TopLoopAction QUIT = new TopLoopAction(Optional.of(0), false);

    static TopLoopAction of(Signals.Kind signal) {
        // Ctrl-C is a normal way to quit, like the key q.
        return signal == Signals.Kind.INT ? QUIT : new TopLoopAction(Optional.of(signal.status()), false);
    }
}
