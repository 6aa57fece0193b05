package io.claviger.server.cluster.raft;

import io.claviger.server.cluster.port.Member;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Keeps a node with a full or hanging disk from leading while another one can. It only delays elections and asks JRaft to
 * transfer the leadership, so the safety of Raft does not depend on it.
 */
final class Succession {
    /** Without a leader, a node with a bad disk lets the others stand first, for 2 s. Then it may be the only choice. */
    private static final long HOLD_BACK_NANOS = 2_000_000_000L;

    /** Another disk must be better for 500 ms. If all disks stall together, the others report it meanwhile. */
    private static final long BETTER_NANOS = 500_000_000L;

    /** A transfer stops the service for a moment even if it fails. So the next one waits for 5 s. */
    private static final long RETRY_NANOS = 5_000_000_000L;

    /** A member that lacks more entries may not catch up before JRaft cancels the transfer. */
    private static final int LAG_ENTRIES = 100;

    private final LongSupplier clock;
    private final Contacts contacts;
    private final Supplier<DiskState> disk;

    // Confined to the thread that calls successor.
    private long dueNanos;

    Succession(LongSupplier clock, Contacts contacts, Supplier<DiskState> disk) {
        this.clock = clock;
        this.contacts = contacts;
        this.disk = disk;
        this.dueNanos = clock.getAsLong();
    }

    /** Returns whether this node may ask for votes, after it has had no leader for some time. */
    boolean mayStand(long leaderlessNanos) {
        return disk.get() == DiskState.READY || leaderlessNanos > HOLD_BACK_NANOS;
    }

    /** Returns whether a member may be told to take the lead. When JRaft chooses one, it ignores the disks. */
    boolean mayTakeOver(Member member, List<Member> members) {
        DiskState chosen = contacts.of(member.peer()).disk();
        return contacts.best(members)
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
        Optional<Member> better = contacts.best(members)
                .filter(best -> contacts.of(best.peer()).disk().isBetterThan(own))
                .filter(best -> contacts.of(best.peer()).stored() >= stored - LAG_ENTRIES);
        if (better.isEmpty() && dueNanos - now < BETTER_NANOS) {
            dueNanos = now + BETTER_NANOS;
        }
        if (now - dueNanos < 0) {
            return Optional.empty();
        }
        dueNanos = now + RETRY_NANOS;
        return better;
    }
}
