package io.claviger.engine;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A binary heap of elements with a deadline. The most frequent change, a renewal, does not touch the heap. Each element
 * is armed for a time that is never later than its deadline. When this time comes and the deadline has moved, the
 * element is armed again. The renewal of a session with 100,000 leases therefore costs one assignment. Each lease costs
 * at most one heap operation in each length of the lease.
 */
final class DeadlineHeap {
    private static final int INITIAL_SLOTS = 16;

    private @Nullable Expirable[] elements = new Expirable[INITIAL_SLOTS];
    private long[] armedNanos = new long[INITIAL_SLOTS];
    private int size;

    int size() {
        return size;
    }

    /** Returns a time before which no deadline passes; {@link Long#MAX_VALUE} if no element is armed. */
    long nextNanos() {
        return size == 0 ? Long.MAX_VALUE : armedNanos[0];
    }

    /** Arms an element for its deadline. An element that is already armed for an earlier time does not change. */
    void arm(Expirable element) {
        long when = element.deadlineNanos();
        if (when == Long.MAX_VALUE) {
            disarm(element);
        } else if (element.heapSlot == Expirable.NOT_ARMED) {
            ensureSlot();
            siftUp(size++, element, when);
        } else if (when < armedNanos[element.heapSlot]) {
            siftUp(element.heapSlot, element, when);
        }
    }

    void disarm(Expirable element) {
        int slot = element.heapSlot;
        if (slot == Expirable.NOT_ARMED) {
            return;
        }
        element.heapSlot = Expirable.NOT_ARMED;
        size--;
        Expirable last = at(size);
        long lastWhen = armedNanos[size];
        elements[size] = null;
        if (slot < size) {
            if (slot > 0 && lastWhen < armedNanos[parent(slot)]) {
                siftUp(slot, last, lastWhen);
            } else {
                siftDown(slot, last, lastWhen);
            }
        }
        shrinkIfSparse();
    }

    /**
     * Removes all elements whose deadline is not after {@code nowNanos}, and adds them to {@code due} in no particular
     * order.
     */
    void drainDue(long nowNanos, List<Expirable> due) {
        while (size > 0 && armedNanos[0] <= nowNanos) {
            Expirable first = at(0);
            disarm(first);
            if (first.deadlineNanos() <= nowNanos) {
                due.add(first);
            } else {
                arm(first);
            }
        }
    }

    /** Returns whether any element has a deadline that is not after {@code nowNanos}. */
    boolean isAnyDue(long nowNanos) {
        while (size > 0 && armedNanos[0] <= nowNanos) {
            Expirable first = at(0);
            if (first.deadlineNanos() <= nowNanos) {
                return true;
            }
            disarm(first);
            arm(first);
        }
        return false;
    }

    /**
     * Returns whether the element is armed for a time that is not after its deadline, and is in the right order with
     * its parent.
     */
    boolean isArmedInTime(Expirable element) {
        int slot = element.heapSlot;
        return slot != Expirable.NOT_ARMED
                && at(slot) == element
                && armedNanos[slot] <= element.deadlineNanos()
                && (slot == 0 || armedNanos[parent(slot)] <= armedNanos[slot]);
    }

    private void siftUp(int slot, Expirable element, long when) {
        int hole = slot;
        while (hole > 0 && when < armedNanos[parent(hole)]) {
            place(hole, at(parent(hole)), armedNanos[parent(hole)]);
            hole = parent(hole);
        }
        place(hole, element, when);
    }

    private void siftDown(int slot, Expirable element, long when) {
        int hole = slot;
        while (2 * hole + 1 < size) {
            int child = 2 * hole + 1;
            if (child + 1 < size && armedNanos[child + 1] < armedNanos[child]) {
                child++;
            }
            if (when <= armedNanos[child]) {
                break;
            }
            place(hole, at(child), armedNanos[child]);
            hole = child;
        }
        place(hole, element, when);
    }

    private void place(int slot, Expirable element, long when) {
        elements[slot] = element;
        armedNanos[slot] = when;
        element.heapSlot = slot;
    }

    private Expirable at(int slot) {
        Expirable element = elements[slot];
        if (element == null) {
            throw new IllegalStateException("empty slot " + slot + " among " + size);
        }
        return element;
    }

    private static int parent(int slot) {
        return (slot - 1) >>> 1;
    }

    private void ensureSlot() {
        if (size == elements.length) {
            // Grow only by an eighth, because unused slots increase the memory of every lock with a lease.
            resize(size + (size >>> 3) + INITIAL_SLOTS);
        }
    }

    private void shrinkIfSparse() {
        if (elements.length > INITIAL_SLOTS && size < elements.length / 4) {
            resize(Math.max(INITIAL_SLOTS, elements.length / 2));
        }
    }

    private void resize(int slots) {
        elements = Arrays.copyOf(elements, slots);
        armedNanos = Arrays.copyOf(armedNanos, slots);
    }
}
