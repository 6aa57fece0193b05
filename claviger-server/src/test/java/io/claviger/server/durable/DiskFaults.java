package io.claviger.server.durable;

import io.claviger.server.sequencer.CommandSequencer;

/** Reports a full disk to the sequencer of a durable server, as its log does. */
public final class DiskFaults {
    private DiskFaults() {}

    public static void setFull(CommandSequencer durable, boolean full) {
        ((ReplicatedSequencer) durable).diskFull(full);
    }
}
