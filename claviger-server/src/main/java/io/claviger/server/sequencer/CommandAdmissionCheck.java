package io.claviger.server.sequencer;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import org.jspecify.annotations.Nullable;

/** Decides whether a command may enter the log. It runs on the engine's thread, and must not change the engine. */
@FunctionalInterface
public interface CommandAdmissionCheck {
    /** Accepts every command. */
    CommandAdmissionCheck ALL = (command, machine) -> null;

    /**
     * Returns the rejection of a command; null if it is accepted.
     *
     * @param machine the state, without the commands that still wait for the disk
     */
    Event.@Nullable Rejected rejection(Command command, LockMachine machine);
}
