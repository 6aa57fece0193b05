package io.claviger.engine;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;

/** A ring buffer of the newest changes of one kind, in the order of their commands. */
final class ChangeRingBuffer {
    /** The memory of a slot with its change, without texts and value. */
    private static final int SLOT_BYTES = 192;

    private int maxChanges;
    private final long maxBytes;
    private final ArrayDeque<ChangeSlot> slots = new ArrayDeque<>();
    private long bytes;

    /** The ring has all changes of the commands after this one. */
    private long floor;

    /** A change with the index and the engine time of its command. */
    static final class ChangeSlot {
        final long index;
        final long nanos;
        WatchedChange change;

        ChangeSlot(long index, long nanos, WatchedChange change) {
            this.index = index;
            this.nanos = nanos;
            this.change = change;
        }

        private long bytes() {
            return SLOT_BYTES + (long) Character.BYTES * change.textLength() + change.valueLength();
        }
    }

    ChangeRingBuffer(long floor, int maxChanges, long maxBytes) {
        this.floor = floor;
        this.maxChanges = maxChanges;
        this.maxBytes = maxBytes;
    }

    void growTo(int changes) {
        maxChanges = changes;
    }

    void add(ChangeSlot slot) {
        slots.add(slot);
        bytes += slot.bytes();
        while (slots.size() > maxChanges || bytes > maxBytes) {
            ChangeSlot oldest = slots.remove();
            bytes -= oldest.bytes();
            floor = oldest.index;
        }
    }

    boolean isCompleteAfter(long position) {
        return position >= floor;
    }

    /** Returns the changes of some names after a position, the oldest first. Takes no time for earlier changes. */
    List<ChangeSlot> after(long position, Predicate<String> names) {
        List<ChangeSlot> found = new ArrayList<>();
        for (Iterator<ChangeSlot> newest = slots.descendingIterator(); newest.hasNext(); ) {
            ChangeSlot slot = newest.next();
            if (slot.index <= position) {
                break;
            }
            if (names.test(slot.change.name())) {
                found.add(slot);
            }
        }
        Collections.reverse(found);
        return found;
    }
}
