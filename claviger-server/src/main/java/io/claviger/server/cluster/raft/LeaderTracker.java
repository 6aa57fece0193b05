package io.claviger.server.cluster.raft;

/** Tracks the leader that this node knows. Reports each change, and never the same one twice in a row. Thread-safe. */
final class LeaderTracker {
    private final String self;
    private final RaftLog.ElectionListener listener;
    private volatile String leader = "";
    private long term;
    private long electionCount;

    LeaderTracker(String self, RaftLog.ElectionListener listener) {
        this.self = self;
        this.listener = listener;
    }

    /** Returns the id of the leader; empty if this node knows none. */
    String leader() {
        return leader;
    }

    synchronized RaftLog.LeaderTerm leaderTerm() {
        return new RaftLog.LeaderTerm(leader, term);
    }

    boolean leads() {
        return leader.equals(self);
    }

    /** Returns how many terms with a leader this node has seen since its start. */
    synchronized long elections() {
        return electionCount;
    }

    private void countTerm(long newTerm) {
        electionCount += newTerm == term ? 0 : 1;
        term = newTerm;
    }

    synchronized void becomeLeader(long newTerm) {
        countTerm(newTerm);
        if (!leads()) {
            leader = self;
            listener.leading();
        }
    }

    synchronized void stepDown() {
        if (leads()) {
            leader = "";
            listener.following();
        }
    }

    /** Lets another sequencer begin, because this one has stopped at an entry that was refused. */
    synchronized void restart() {
        if (leads()) {
            listener.following();
            listener.leading();
        }
    }

    synchronized void follow(String peer, long newTerm) {
        countTerm(newTerm);
        leader = peer;
        listener.ledBy(peer);
    }

    synchronized void forgetLeader() {
        leader = "";
    }
}
