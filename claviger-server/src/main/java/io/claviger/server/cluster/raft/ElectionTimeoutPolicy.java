package io.claviger.server.cluster.raft;

import io.claviger.server.ClusterConfig;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Chooses JRaft's election timeout. No single value suits all cases, and the safety of Raft depends on none. Thread-safe.
 *
 * <p>A leader that is silent may only be in a garbage collection pause, so it gets a long timeout. If its connection
 * closes, its process has probably ended, and the election begins soon. A node that is wrong about that does no harm:
 * the others refuse its pre-vote. An election writes several votes in a row, so slow disks need more time for it.
 */
final class ElectionTimeoutPolicy {
    static final int HEARTBEAT_MILLIS = 100;

    /** After the leader is lost. */
    static final int LEADER_LOST_MILLIS = 200;

    /** After a vote, until there is a leader. */
    static final int VOTING_MILLIS = 500;

    /** The longest random delay that is added to each timeout, with fast disks. */
    static final int DELAY_MILLIS = 250;

    private static final int VOTES_PER_DELAY = 10;
    private static final int MAX_DELAY_MILLIS = 20_000;

    private final int steadyMillis;
    private final LongSupplier clock;
    private String leader = "";
    private long leaderContactNanos;
    private long lostNanos;
    private boolean hasVoted;
    private int delayMillis;

    /** {@code steady} is how long a leader may be silent. */
    ElectionTimeoutPolicy(Duration steady, LongSupplier clock) {
        this.steadyMillis = (int) steady.toMillis();
        this.delayMillis = scaled(DELAY_MILLIS);
        this.clock = clock;
        this.lostNanos = clock.getAsLong();
    }

    /**
     * A longer configured timeout indicates a slow link. Then votes need more time too, and candidates must start
     * further apart.
     */
    private int scaled(int millis) {
        return (int) Math.max(millis, (long) millis * steadyMillis / ClusterConfig.DEFAULT_ELECTION_TIMEOUT.toMillis());
    }

    /** Returns how long a candidate waits for its votes. */
    int votingMillis() {
        return scaled(VOTING_MILLIS);
    }

    /** Records a call from a leader, or that this node leads. */
    synchronized void ledBy(String peer) {
        leader = peer;
        leaderContactNanos = clock.getAsLong();
        hasVoted = false;
        delayMillis = scaled(DELAY_MILLIS);
    }

    /** Records that a member has closed its connection. */
    synchronized void disconnected(String peer) {
        if (peer.equals(leader)) {
            forgetLeader();
        }
    }

    /** Records how long the disk took for a vote. */
    synchronized void voted(long nanos) {
        forgetLeader();
        hasVoted = true;
        long millis = VOTES_PER_DELAY * TimeUnit.NANOSECONDS.toMillis(nanos);
        delayMillis = (int) Math.max(scaled(DELAY_MILLIS), Math.min(MAX_DELAY_MILLIS, millis));
    }

    private void forgetLeader() {
        if (!leader.isEmpty()) {
            leader = "";
            lostNanos = clock.getAsLong();
        }
    }

    private boolean hasLeader() {
        if (clock.getAsLong() - leaderContactNanos > TimeUnit.MILLISECONDS.toNanos(steadyMillis)) {
            forgetLeader();
        }
        return !leader.isEmpty();
    }

    /** Returns the timeout that JRaft should have now. */
    synchronized int millis() {
        if (hasLeader()) {
            return steadyMillis;
        }
        return hasVoted ? votingMillis() : LEADER_LOST_MILLIS;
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
