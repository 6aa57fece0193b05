package io.claviger.server.cluster.raft;

import io.claviger.server.cluster.port.Member;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether the leader must refuse new data: if its own disk is full, or if no majority can confirm an entry without
 * a node whose disk is full. The reserve of that node is for renewals and releases. Thread-safe.
 *
 * <p>The leader refuses a command before it gets into the log, so no replica depends on this class.
 */
final class ClusterSpace {
    /** A member lags if it lacks an entry that is one to two of these periods old. */
    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(Contacts.ANSWER_SECONDS);

    private static final Logger log = LoggerFactory.getLogger(ClusterSpace.class);

    private final String self;
    private final LongSupplier clock;
    private final Contacts contacts;
    private final Consumer<Boolean> report;

    private boolean isOwnDiskFull;
    private boolean lacksMajority;
    private long sampledNanos;
    private long sampled;
    private long due;

    /** {@code report} hears whether new data must be refused. It must not block. */
    ClusterSpace(String self, LongSupplier clock, Contacts contacts, Consumer<Boolean> report) {
        this.self = self;
        this.clock = clock;
        this.contacts = contacts;
        this.report = report;
        this.sampledNanos = clock.getAsLong();
    }

    synchronized void ownDiskFull(boolean full) {
        isOwnDiskFull = full;
        report.accept(isOwnDiskFull || lacksMajority);
    }

    /**
     * Looks at the members again.
     *
     * @param groups the members, and those before a change that is under way; none if this node does not lead
     * @param stored the index of the last entry on this node's disk
     */
    synchronized void observe(List<List<Member>> groups, long stored) {
        long now = clock.getAsLong();
        if (now - sampledNanos >= PERIOD_NANOS) {
            due = sampled;
            sampled = stored;
            sampledNanos = now;
        }
        due = Math.min(due, stored);
        if (lacksMajority == groups.stream().anyMatch(this::needsFullNode)) {
            return;
        }
        lacksMajority = !lacksMajority;
        if (lacksMajority) {
            log.warn("The cluster refuses new locks and records: disk full, and the nodes with space are no majority."
                    + " See claviger cluster status");
        } else if (!groups.isEmpty()) {
            log.info("The cluster no longer depends on a follower with a full disk");
        }
        report.accept(isOwnDiskFull || lacksMajority);
    }

    private boolean needsFullNode(List<Member> members) {
        int withSpace = 0;
        boolean hasFullNode = false;
        for (Member member : members) {
            if (member.peer().equals(self)) {
                withSpace++;
            } else if (contacts.answers(member.peer())) {
                Contacts.Contact contact = contacts.of(member.peer());
                boolean lags = contact.stored() < due;
                boolean isFull = contact.disk() == DiskState.FULL || (contact.wasFull() && lags);
                hasFullNode |= isFull;
                withSpace += isFull || lags ? 0 : 1;
            }
        }
        return hasFullNode && withSpace <= members.size() / 2;
    }
}
