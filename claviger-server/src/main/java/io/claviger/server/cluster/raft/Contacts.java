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

/** The latest contact of this node with each member. Thread-safe. */
final class Contacts {
    /** A member that is silent for this long does not answer. */
    static final int ANSWER_SECONDS = 2;

    /** A member that was silent for longer cannot take the lead: 500 ms, which are five heartbeats. */
    private static final long PRESENT_NANOS = 500_000_000L;

    private final LongSupplier clock;
    private final Contact unknown;
    private final Map<String, Contact> contacts = new ConcurrentHashMap<>();
    private final Map<String, Long> copied = new ConcurrentHashMap<>();
    private final AtomicLong committed = new AtomicLong();

    /**
     * The state of a member.
     *
     * @param stored the index of the last entry that it has confirmed to this node
     * @param wasFull whether its disk is full, or has been hanging since it was. A node reports a write that waits for space
     *     as hanging
     */
    record Contact(long heardNanos, long stored, DiskState disk, boolean wasFull) {}

    Contacts(LongSupplier clock) {
        this.clock = clock;
        this.unknown = new Contact(clock.getAsLong(), 0, DiskState.HANGING, false);
    }

    Contact of(String peer) {
        return contacts.getOrDefault(peer, unknown);
    }

    /** Notes a call from a member. */
    void calledBy(String peer) {
        contacts.compute(peer, (id, known) -> {
            Contact last = known == null ? unknown : known;
            return new Contact(clock.getAsLong(), last.stored, last.disk, last.wasFull);
        });
    }

    /** Notes the index of the last confirmed entry, as a leader has sent it. */
    void committed(long index) {
        committed.accumulateAndGet(index, Math::max);
    }

    /** Returns the index of the last confirmed entry that any leader has told of. */
    long committed() {
        return committed.get();
    }

    /** Notes an answer of a member. {@code stored} is 0 if the answer says nothing about its entries. */
    void answered(String peer, long stored, DiskState disk) {
        contacts.compute(peer, (id, known) -> {
            Contact last = known == null ? unknown : known;
            boolean wasFull = disk == DiskState.FULL || (disk == DiskState.HANGING && last.wasFull);
            return new Contact(clock.getAsLong(), Math.max(stored, last.stored), disk, wasFull);
        });
    }

    /** Notes that a node asks for the part of this node's snapshot that begins at an offset. */
    void copying(String peer, long offset) {
        copied.put(peer, offset);
    }

    /** Returns how much a node had of the snapshot when it last asked for a part. */
    long copiedBytes(String peer) {
        return copied.getOrDefault(peer, 0L);
    }

    /** Returns how long a member has been silent; since the start of this node if it was never heard. */
    long silentMillis(String peer) {
        long heardNanos = of(peer).heardNanos;
        return TimeUnit.NANOSECONDS.toMillis(clock.getAsLong() - heardNanos);
    }

    /** Returns whether a member has been heard within {@link #ANSWER_SECONDS}. */
    boolean answers(String peer) {
        return silentMillis(peer) < TimeUnit.SECONDS.toMillis(ANSWER_SECONDS);
    }

    /** Returns the state of a member's disk for people: a full disk counts as full, even if its writes wait. */
    DiskState diskFault(String peer) {
        Contact contact = of(peer);
        return contact.wasFull ? DiskState.FULL : contact.disk;
    }

    /** Returns the member that should lead next: of those that answer, the one with the best disk and the most entries. */
    Optional<Member> best(List<Member> members) {
        Map<String, Contact> now = Map.copyOf(contacts);
        Function<Member, Contact> contact = member -> now.getOrDefault(member.peer(), unknown);
        return members.stream()
                .filter(member -> now.containsKey(member.peer()))
                .filter(member -> clock.getAsLong() - contact.apply(member).heardNanos < PRESENT_NANOS)
                .min(Comparator.comparing(
                        contact,
                        Comparator.comparing(Contact::disk)
                                .thenComparingLong(each -> -each.stored)
                                .thenComparing((one, other) -> Long.signum(other.heardNanos - one.heardNanos))));
    }
}
