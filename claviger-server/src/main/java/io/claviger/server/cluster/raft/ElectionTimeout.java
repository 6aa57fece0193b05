package io.claviger.server.cluster.raft;

import io.claviger.server.ClusterConfig;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Chooses JRaft's election timeout. No single value suits all cases, and the safety of Raft depends on none. Thread-safe.
 *
 * <p>A leader that is silent may only pause for its collector, so it gets much time. If its connection closes, its process
 * has probably ended, and the election begins soon. A node that is wrong about that does no harm: the others refuse its
 * pre-vote. An election writes several votes in a row, so slow disks need more time for it.
 */
final class ElectionTimeout {
    static final int HEARTBEAT_MILLIS = 100;

    /** After the leader is lost. */
    static final int LOST_MILLIS = 200;

    /** After a vote, until there is a leader. */
    static final int VOTING_MILLIS = 500;

    /** The longest random delay that is added to each timeout, with fast disks. */
    static final int DELAY_MILLIS = 250;

    private static final int VOTES_PER_DELAY = 10;
    private static final int MAX_DELAY_MILLIS = 20_000;

    private final int steadyMillis;
    private final LongSupplier clock;
    private String leader = "";
    private long heardNanos;
    private long lostNanos;
    private boolean hasVoted;
    private int delayMillis;

    /** {@code steady} is how long a leader may be silent. */
    ElectionTimeout(Duration steady, LongSupplier clock) {
        this.steadyMillis = (int) steady.toMillis();
        this.delayMillis = scaled(DELAY_MILLIS);
        this.clock = clock;
        this.lostNanos = clock.getAsLong();
    }

    /** A longer timeout stands for a slow link. Its votes need more time too, and its candidates a greater distance. */
    private int scaled(int millis) {
        return (int) Math.max(millis, (long) millis * steadyMillis / ClusterConfig.DEFAULT_ELECTION_TIMEOUT.toMillis());
    }

    /** Returns how long a candidate waits for its votes. */
    int votingMillis() {
        return scaled(VOTING_MILLIS);
    }

    /** Notes a call from a leader, or that this node leads. */
    synchronized void ledBy(String peer) {
        leader = peer;
        heardNanos = clock.getAsLong();
        hasVoted = false;
        delayMillis = scaled(DELAY_MILLIS);
    }

    /** Notes that a member has closed its connection. */
    synchronized void disconnected(String peer) {
        if (peer.equals(leader)) {
            lose();
        }
    }

    /** Notes how long the disk took for a vote. */
    synchronized void voted(long nanos) {
        lose();
        hasVoted = true;
        long millis = VOTES_PER_DELAY * TimeUnit.NANOSECONDS.toMillis(nanos);
        delayMillis = (int) Math.max(scaled(DELAY_MILLIS), Math.min(MAX_DELAY_MILLIS, millis));
    }

    private void lose() {
        if (!leader.isEmpty()) {
            leader = "";
            lostNanos = clock.getAsLong();
        }
    }

    private boolean hasLeader() {
        if (clock.getAsLong() - heardNanos > TimeUnit.MILLISECONDS.toNanos(steadyMillis)) {
            lose();
        }
        return !leader.isEmpty();
    }

    /** Returns the timeout that JRaft should have now. */
    synchronized int millis() {
        if (hasLeader()) {
            return steadyMillis;
        }
        return hasVoted ? votingMillis() : LOST_MILLIS;
    }

    /** Returns the longest random delay that JRaft should add now. */
    synchronized int delayMillis() {
        return delayMillis;
    }

    /** Returns how long this node has had no leader; 0 if it has one. */
    synchronized long leaderlessNanos() {
        return hasLeader() ? 0 : clock.getAsLong() - lostNanos;
    }
}
