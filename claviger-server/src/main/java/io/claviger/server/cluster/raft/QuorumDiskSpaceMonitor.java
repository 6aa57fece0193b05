package io.claviger.server.cluster.raft;

import io.claviger.server.cluster.port.Member;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether the leader must refuse new data: if its own disk is full, or if no quorum can commit an entry without
 * a node whose disk is full. The reserve of that node is for renewals and releases. Thread-safe.
 *
 * <p>The leader refuses a command before it gets into the log, so no replica depends on this class.
 */
final class QuorumDiskSpaceMonitor {
    /** A member lags if it lacks an entry that is one to two of these periods old. */
    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(PeerContactTracker.UNRESPONSIVE_SECONDS);

    private static final Logger log = LoggerFactory.getLogger(QuorumDiskSpaceMonitor.class);

    private final String self;
    private final LongSupplier clock;
    private final PeerContactTracker contacts;
    private final Consumer<Boolean> listener;

    private boolean isOwnDiskFull;
    private boolean lacksQuorum;
    private long sampledNanos;
    private long sampledIndex;
    private long requiredIndex;

    /** {@code listener} is notified whether new data must be refused. It must not block. */
    QuorumDiskSpaceMonitor(String self, LongSupplier clock, PeerContactTracker contacts, Consumer<Boolean> listener) {
        this.self = self;
        this.clock = clock;
        this.contacts = contacts;
        this.listener = listener;
        this.sampledNanos = clock.getAsLong();
    }

    synchronized void ownDiskFull(boolean full) {
        isOwnDiskFull = full;
        listener.accept(isOwnDiskFull || lacksQuorum);
    }

    /**
     * Checks the disks of the members.
     *
     * @param groups the members, and those before a change that is under way; none if this node does not lead
     * @param stored the index of the last entry on this node's disk
     */
    synchronized void observe(List<List<Member>> groups, long stored) {
        long now = clock.getAsLong();
        if (now - sampledNanos >= PERIOD_NANOS) {
            requiredIndex = sampledIndex;
            sampledIndex = stored;
            sampledNanos = now;
        }
        requiredIndex = Math.min(requiredIndex, stored);
        if (lacksQuorum == groups.stream().anyMatch(this::needsFullNode)) {
            return;
        }
        lacksQuorum = !lacksQuorum;
        if (lacksQuorum) {
            log.warn("The cluster refuses new locks and records: disk full, and the nodes with space are no majority."
                    + " See claviger cluster status");
        } else if (!groups.isEmpty()) {
            log.info("The cluster no longer depends on a follower with a full disk");
        }
        listener.accept(isOwnDiskFull || lacksQuorum);
    }

    private boolean needsFullNode(List<Member> members) {
        int withSpace = 0;
        boolean hasFullNode = false;
        for (Member member : members) {
            if (member.peer().equals(self)) {
                withSpace++;
            } else if (contacts.isResponsive(member.peer())) {
                PeerContactTracker.LastContact contact = contacts.of(member.peer());
                boolean lags = contact.matchIndex() < requiredIndex;
                boolean isFull = contact.disk() == DiskState.FULL || (contact.wasFull() && lags);
                hasFullNode |= isFull;
                withSpace += isFull || lags ? 0 : 1;
            }
        }
        return hasFullNode && withSpace <= members.size() / 2;
    }
}
