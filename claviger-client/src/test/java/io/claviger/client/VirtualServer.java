package io.claviger.client;

import io.claviger.engine.LockMachine;
import io.claviger.server.sequencer.CommandSequencer;

/** The state of a server in virtual time, on the loop of a test. */
interface VirtualServer extends CommandSequencer {
    LockMachine machine();

    /** Adds a task that runs after each command. */
    void afterCommand(Runnable task);

    /** Kills the process and starts it again. */
    void restart();

    /** Lets another node of a cluster continue. */
    default void failOver() {
        restart();
    }
}
