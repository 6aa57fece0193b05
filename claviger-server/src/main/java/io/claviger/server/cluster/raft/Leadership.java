package io.claviger.server.cluster.raft;

/** The leader that this node knows. Reports each change, and never the same one twice in a row. Thread-safe. */
final class Leadership {
    private final String self;
    private final RaftLog.Elections elections;
    private volatile String leader = "";
    private long term;
    private long elected;

    Leadership(String self, RaftLog.Elections elections) {
        this.self = self;
        this.elections = elections;
    }

    /** Returns the id of the leader; empty if this node knows none. */
    String leader() {
        return leader;
    }

    synchronized RaftLog.Tenure tenure() {
        return new RaftLog.Tenure(leader, term);
    }

    boolean leads() {
        return leader.equals(self);
    }

    /** Returns how many terms with a leader this node has seen since its start. */
    synchronized long elections() {
        return elected;
    }

    private void count(long newTerm) {
        elected += newTerm == term ? 0 : 1;
        term = newTerm;
    }

    synchronized void begin(long newTerm) {
        count(newTerm);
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

    synchronized void follow(String peer, long newTerm) {
        count(newTerm);
        leader = peer;
        elections.ledBy(peer);
    }

    synchronized void lose() {
        leader = "";
    }
}
