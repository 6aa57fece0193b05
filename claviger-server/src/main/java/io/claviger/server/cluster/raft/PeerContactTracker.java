package io.claviger.server.cluster.raft;

import io.claviger.server.cluster.port.Member;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Tracks the latest contact of this node with each member: its time, and the member's progress and disk. Thread-safe.
 */
final class PeerContactTracker {
    /** A member that is silent for this long counts as unresponsive. */
    static final int UNRESPONSIVE_SECONDS = 2;

    /** A member that was silent for longer cannot become the next leader: 500 ms, which is five heartbeats. */
    private static final long MAX_SUCCESSOR_SILENCE_NANOS = 500_000_000L;

    private final LongSupplier clock;
    private final LastContact unknown;
    private final Map<String, LastContact> contacts = new ConcurrentHashMap<>();
    private final Map<String, Long> copied = new ConcurrentHashMap<>();
    private final AtomicLong committed = new AtomicLong();

    /**
     * The state of a member.
     *
     * @param matchIndex the index of the last entry that it has acknowledged to this node
     * @param wasFull whether its disk is full, or has been hanging since it was. A node reports a write that waits for space
     *     as hanging
     */
    record LastContact(long receivedNanos, long matchIndex, DiskState disk, boolean wasFull) {}

    PeerContactTracker(LongSupplier clock) {
        this.clock = clock;
        this.unknown = new LastContact(clock.getAsLong(), 0, DiskState.HANGING, false);
    }

    LastContact of(String peer) {
        return contacts.getOrDefault(peer, unknown);
    }

    /** Records a call from a member. */
    void recordRequest(String peer) {
        contacts.compute(peer, (id, known) -> {
            LastContact last = known == null ? unknown : known;
            return new LastContact(clock.getAsLong(), last.matchIndex, last.disk, last.wasFull);
        });
    }

    /** Records the index of the last committed entry, as a leader has sent it. */
    void committed(long index) {
        committed.accumulateAndGet(index, Math::max);
    }

    /** Returns the index of the last committed entry that any leader has reported. */
    long committed() {
        return committed.get();
    }

    /** Records a response from a member. {@code matchIndex} is 0 if the response does not show which entries it has. */
    void recordResponse(String peer, long matchIndex, DiskState disk) {
        contacts.compute(peer, (id, known) -> {
            LastContact last = known == null ? unknown : known;
            boolean wasFull = disk == DiskState.FULL || (disk == DiskState.HANGING && last.wasFull);
            return new LastContact(clock.getAsLong(), Math.max(matchIndex, last.matchIndex), disk, wasFull);
        });
    }

    /** Records that a node requests the part of this node's snapshot that begins at an offset. */
    void recordDownloadOffset(String peer, long offset) {
        copied.put(peer, offset);
    }

    /** Returns how much a node had of the snapshot when it last requested a part. */
    long copiedBytes(String peer) {
        return copied.getOrDefault(peer, 0L);
    }

    /** Returns how long a member has been silent; since the start of this node if nothing was ever received from it. */
    long silentMillis(String peer) {
        long receivedNanos = of(peer).receivedNanos;
        return TimeUnit.NANOSECONDS.toMillis(clock.getAsLong() - receivedNanos);
    }

    /** Returns whether a member has sent a message within {@link #UNRESPONSIVE_SECONDS}. */
    boolean isResponsive(String peer) {
        return silentMillis(peer) < TimeUnit.SECONDS.toMillis(UNRESPONSIVE_SECONDS);
    }

    /** Returns the state of a member's disk for display: a full disk counts as full, even if its writes wait. */
    DiskState diskFault(String peer) {
        LastContact contact = of(peer);
        return contact.wasFull ? DiskState.FULL : contact.disk;
    }

    /**
     * Returns the member that should lead next: of those that respond, the one with the best disk and the most entries.
     */
    Optional<Member> bestSuccessor(List<Member> members) {
        Map<String, LastContact> now = Map.copyOf(contacts);
        Function<Member, LastContact> contact = member -> now.getOrDefault(member.peer(), unknown);
        return members.stream()
                .filter(member -> now.containsKey(member.peer()))
                .filter(member -> clock.getAsLong() - contact.apply(member).receivedNanos < MAX_SUCCESSOR_SILENCE_NANOS)
                .min(Comparator.comparing(
                        contact,
                        Comparator.comparing(LastContact::disk)
                                .thenComparingLong(each -> -each.matchIndex)
                                .thenComparing((one, other) -> Long.signum(other.receivedNanos - one.receivedNanos))));
    }
}
