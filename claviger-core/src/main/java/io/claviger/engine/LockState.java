package io.claviger.engine;

import org.jspecify.annotations.Nullable;

/** A name in use, with its holders and its queue. A name that is not in use has no such object (L8). */
final class LockState {
    static final int FORGOTTEN = -1;

    final String name;
    final int capacity;

    /** The number of permits in use, or {@link #FORGOTTEN} after the engine has removed the name. */
    int used;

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

    LockState(String name, int capacity) {
        this.name = name;
        this.capacity = capacity;
    }

    boolean fits(int permits) {
        return permits <= capacity - used;
    }

    boolean isIdle() {
        return holders == null && queue == null;
    }

    int waiters() {
        return queue == null ? 0 : queue.length;
    }

    void addHolder(Claim claim) {
        holders = append(holders, claim);
        used += claim.permits;
    }

    void removeHolder(Claim claim) {
        holders = unlink(holders, claim);
        used -= claim.permits;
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
