package io.claviger.server.cluster.raft;

import io.claviger.server.cluster.port.Member;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Keeps a node with a full or hanging disk from leading while another one can. It only delays elections and requests
 * leadership transfers, so the safety of Raft does not depend on it.
 */
final class DiskAwareLeaderPolicy {
    /**
     * Without a leader, a node with a bad disk lets the others campaign first, for 2 s. Then it may be the only choice.
     */
    private static final long CAMPAIGN_DELAY_NANOS = 2_000_000_000L;

    /** Another disk must be better for 500 ms. If all disks stall together, the others report it meanwhile. */
    private static final long TRANSFER_DELAY_NANOS = 500_000_000L;

    /** A transfer stops the service for a moment even if it fails. So the next one waits for 5 s. */
    private static final long RETRY_NANOS = 5_000_000_000L;

    /** A member that lacks more entries may not catch up before JRaft cancels the transfer. */
    private static final int MAX_LAG_ENTRIES = 100;

    private final LongSupplier clock;
    private final PeerContactTracker contacts;
    private final Supplier<DiskState> disk;

    // Confined to the thread that calls successor.
    private long dueNanos;

    DiskAwareLeaderPolicy(LongSupplier clock, PeerContactTracker contacts, Supplier<DiskState> disk) {
        this.clock = clock;
        this.contacts = contacts;
        this.disk = disk;
        this.dueNanos = clock.getAsLong();
    }

    /** Returns whether this node may request votes, after it has had no leader for some time. */
    boolean mayCampaign(long leaderlessNanos) {
        return disk.get() == DiskState.READY || leaderlessNanos > CAMPAIGN_DELAY_NANOS;
    }

    /**
     * Returns whether a member may be the target of a leadership transfer. When JRaft chooses one, it ignores the
     * disks.
     */
    boolean mayTakeOver(Member member, List<Member> members) {
        DiskState chosen = contacts.of(member.peer()).disk();
        return contacts.bestSuccessor(members)
                .filter(best -> contacts.of(best.peer()).disk().isBetterThan(chosen))
                .isEmpty();
    }

    /**
     * Returns the member to which the leader should transfer the leadership now. The leader calls this regularly.
     *
     * @param stored the index of the last entry on the leader's disk
     */
    Optional<Member> successor(List<Member> members, long stored) {
        long now = clock.getAsLong();
        DiskState own = disk.get();
        Optional<Member> better = contacts.bestSuccessor(members)
                .filter(best -> contacts.of(best.peer()).disk().isBetterThan(own))
                .filter(best -> contacts.of(best.peer()).matchIndex() >= stored - MAX_LAG_ENTRIES);
        if (better.isEmpty() && dueNanos - now < TRANSFER_DELAY_NANOS) {
            dueNanos = now + TRANSFER_DELAY_NANOS;
        }
        if (now - dueNanos < 0) {
            return Optional.empty();
        }
        dueNanos = now + RETRY_NANOS;
        return better;
    }
}
