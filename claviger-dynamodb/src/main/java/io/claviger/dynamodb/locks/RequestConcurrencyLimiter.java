package io.claviger.dynamodb.locks;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Limits the number of names for which a client has a request in flight. The name that has waited longest is next. If
 * the table is slow, lock requests could otherwise use all connections of the SDK, and renewals and releases need some
 * (L6). Used on the client's {@link BackendEventLoop} only.
 */
final class RequestConcurrencyLimiter {
    /** Less than 50, the SDK's default number of connections, even with the copies of pending requests. */
    static final int MAX_RUNNING = 40;

    private final Set<LockQueue> waiting = new LinkedHashSet<>();
    private final BackendEventLoop loop;
    private int running;

    RequestConcurrencyLimiter(BackendEventLoop loop) {
        this.loop = loop;
    }

    /**
     * Returns whether the queue may send its request now. If not, this limiter calls {@link LockQueue#pump} when the
     * queue is next.
     */
    boolean tryStart(LockQueue queue) {
        waiting.add(queue);
        if (running >= MAX_RUNNING || waiting.iterator().next() != queue) {
            return false;
        }
        running++;
        forget(queue);
        return true;
    }

    void finished() {
        running--;
        wakeNext();
    }

    /** Removes a queue that no longer waits. */
    void forget(LockQueue queue) {
        if (waiting.remove(queue)) {
            wakeNext();
        }
    }

    private void wakeNext() {
        Iterator<LockQueue> next = waiting.iterator();
        if (running < MAX_RUNNING && next.hasNext()) {
            loop.execute(next.next()::pump);
        }
    }
}
