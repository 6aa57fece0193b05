package io.claviger.cli.top;

import io.claviger.cli.process.Signals;
import java.util.Optional;

/**
 * Ends the pause between two views early.
 *
 * @param status the exit status to end with; empty = do not end
 * @param look whether the view needs new data
 */
record Wake(Optional<Integer> status, boolean look) {
    static final Wake LOOK = new Wake(Optional.empty(), true);
    static final Wake REDRAW = new Wake(Optional.empty(), false);
    static final Wake QUIT = new Wake(Optional.of(0), false);

    static Wake of(Signals.Kind signal) {
        // Ctrl-C is a normal way to quit, like the key q.
        return signal == Signals.Kind.INT ? QUIT : new Wake(Optional.of(signal.status()), false);
    }
}
