package io.claviger.server.cluster.raft;

/** How well the disk of a node suits a leader, the best state first. Nodes send each other the position in this list. */
enum DiskState {
    READY,

    /** A leader would refuse new locks. */
    FULL,

    /** The last write took seconds, or has not returned. It may be waiting for space. */
    HANGING;

    boolean isBetterThan(DiskState other) {
        return compareTo(other) < 0;
    }
}
