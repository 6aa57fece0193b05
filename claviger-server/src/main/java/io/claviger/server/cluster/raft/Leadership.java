package io.claviger.server.cluster.raft;

/** The leader that this node knows. Reports each change, and never the same one twice in a row. Thread-safe. */
final class Leadership {
    private final String self;
    private final RaftLog.Elections elections;
    private volatile String leader = "";

    Leadership(String self, RaftLog.Elections elections) {
        this.self = self;
        this.elections = elections;
    }

    /** Returns the id of the leader; empty if this node knows none. */
    String leader() {
        return leader;
    }

    boolean leads() {
        return leader.equals(self);
    }

    synchronized void begin() {
        if (!leads()) {
            leader = self;
            elections.leading();
        }
    }

    synchronized void end() {
        if (leads()) {
            leader = "";
            elections.following();
        }
    }

    /** Lets another sequencer begin, because this one has stopped at an entry that was refused. */
    synchronized void restart() {
        if (leads()) {
            elections.following();
            elections.leading();
        }
    }

    synchronized void follow(String peer) {
        leader = peer;
        elections.ledBy(peer);
    }

    synchronized void lose() {
        leader = "";
    }
}
