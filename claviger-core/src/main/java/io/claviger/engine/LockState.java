package io.claviger.engine;

import org.jspecify.annotations.Nullable;

/**
 * A name in use, with its holders and its queue. A name that is not in use has no such object (L8). This class is a mutex,
 * which needs no counters and takes 24 bytes.
 */
class LockState {
    final String name;

    /** The holder with the oldest token. The others follow in a ring. */
    @Nullable
    Claim holders;

    /** The queue. It exists only while there are waiters, because most locks never have any. */
    @Nullable
    WaitQueue queue;

    /** The queue of waiters, the oldest first. */
    static final class WaitQueue {
        Claim head;
        int length = 1;

        WaitQueue(Claim first) {
            this.head = first;
        }
    }

    /** A name with more than one permit. */
    private static final class MultiPermitLockState extends LockState {
        private final int capacity;
        private int used;

        MultiPermitLockState(String name, int capacity) {
            super(name);
            this.capacity = capacity;
        }

        @Override
        int capacity() {
            return capacity;
        }

        @Override
        int used() {
            return used;
        }

        @Override
        void count(int permits) {
            used += permits;
        }
    }

    private LockState(String name) {
        this.name = name;
    }

    static LockState of(String name, int capacity) {
        return capacity == 1 ? new LockState(name) : new MultiPermitLockState(name, capacity);
    }

    int capacity() {
        return 1;
    }

    /** Returns the number of permits in use. */
    int used() {
        return holders == null ? 0 : 1;
    }

    /** Counts permits that are taken, or returned if the number is negative. */
    void count(int permits) {}

    boolean fits(int permits) {
        return permits <= capacity() - used();
    }

    boolean isIdle() {
        return holders == null && queue == null;
    }

    int waiters() {
        return queue == null ? 0 : queue.length;
    }

    void addHolder(Claim claim) {
        holders = append(holders, claim);
        count(claim.permits);
    }

    void removeHolder(Claim claim) {
        holders = unlink(holders, claim);
        count(-claim.permits);
    }

    /** Replaces a holder with another one that has the same token and the same permits. */
    void replaceHolder(Claim old, Claim fresh) {
        if (old.lockNext == old) {
            append(null, fresh);
        } else {
            fresh.lockPrevious = linked(old.lockPrevious);
            fresh.lockNext = linked(old.lockNext);
            fresh.lockPrevious.lockNext = fresh;
            fresh.lockNext.lockPrevious = fresh;
        }
        holders = holders == old ? fresh : holders;
        old.lockPrevious = null;
        old.lockNext = null;
    }

    void addWaiter(Claim claim) {
        if (queue == null) {
            append(null, claim);
            queue = new WaitQueue(claim);
        } else {
            append(queue.head, claim);
            queue.length++;
        }
    }

    void removeWaiter(Claim claim) {
        WaitQueue from = queue;
        if (from == null) {
            throw new IllegalStateException("a waiter without a queue");
        }
        Claim head = unlink(from.head, claim);
        if (head == null) {
            queue = null;
        } else {
            from.head = head;
            from.length--;
        }
    }

    private static Claim append(@Nullable Claim head, Claim claim) {
        if (head == null) {
            claim.lockPrevious = claim;
            claim.lockNext = claim;
            return claim;
        }
        Claim tail = linked(head.lockPrevious);
        claim.lockPrevious = tail;
        claim.lockNext = head;
        tail.lockNext = claim;
        head.lockPrevious = claim;
        return head;
    }

    private static @Nullable Claim unlink(@Nullable Claim head, Claim claim) {
        Claim previous = linked(claim.lockPrevious);
        Claim next = linked(claim.lockNext);
        claim.lockPrevious = null;
        claim.lockNext = null;
        if (next == claim) {
            return null;
        }
        previous.lockNext = next;
        next.lockPrevious = previous;
        return head == claim ? next : head;
    }

    private static Claim linked(@Nullable Claim neighbour) {
        if (neighbour == null) {
            throw new IllegalStateException("a claim outside its ring");
        }
        return neighbour;
    }
}
