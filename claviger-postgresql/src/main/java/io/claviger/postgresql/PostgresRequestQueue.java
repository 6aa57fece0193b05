package io.claviger.postgresql;

import io.claviger.engine.Command;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.wire.ClientFrame;
import io.claviger.wire.Request;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/** The requests and notifications that wait for the next call of the database. Heartbeats overtake the requests (L6). Thread-safe. */
final class PostgresRequestQueue {
    /** A call holds the advisory locks of all its commands until it commits, so it must be short. */
    private static final int MAX_COMMANDS = 256;

    private static final int MAX_CALL_BYTES = 1024 * 1024;

    /** The database loads all their values, even those that do not fit into the response. */
    private static final int MAX_SHARED_READS = 64;

    /** The keys travel in the query and in its response, for which a heartbeat waits. */
    private static final int MAX_SHARED_KEYS_LENGTH = 8 * 1024;

    /**
     * The work for one call.
     *
     * @param commands numbered commands, in order
     * @param next the request behind them, if it needs a call of its own
     * @param heartbeat the frame of the newest heartbeat; 0 = none
     * @param frame the newest frame
     * @param mayBeGranted whether a waiter may have been granted
     * @param mayBeLost whether a grant may have been lost
     */
    record WorkBatch(
            List<Request.Apply> commands,
            @Nullable Request next,
            long heartbeat,
            long frame,
            long acknowledged,
            boolean mayBeGranted,
            boolean mayBeLost) {}

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();

    /** All fields below are guarded by the lock. */
    private final ArrayDeque<Request> requests = new ArrayDeque<>();

    private long heartbeat;
    private long frame;
    private long acknowledged;
    private boolean mayBeGranted;
    private boolean mayBeLost;
    private boolean closed;

    /** The number of requests for which the stream's thread waits. */
    private int awaitedRequests = 1;

    void add(ClientFrame next) {
        change(() -> {
            frame = next.number();
            acknowledged = next.acknowledged();
            for (Request request : next.requests()) {
                if (request instanceof Request.Apply apply && apply.command() instanceof Command.RenewSession) {
                    heartbeat = frame;
                } else if (!(request instanceof Request.ReportExit)) {
                    requests.add(request);
                }
            }
        });
    }

    /** Records a notification of the database. */
    void wake(boolean lost) {
        change(() -> {
            mayBeGranted = true;
            mayBeLost |= lost;
        });
    }

    /** Ends the waiting. Requests that were added before are still taken. */
    void close() {
        change(() -> closed = true);
    }

    boolean isClosed() {
        lock.lock();
        try {
            return closed;
        } finally {
            lock.unlock();
        }
    }

    private void change(Runnable change) {
        lock.lock();
        try {
            change.run();
            if (isReady()) {
                changed.signal();
            }
        } finally {
            lock.unlock();
        }
    }

    private boolean isReady() {
        return requests.size() >= awaitedRequests || heartbeat != 0 || mayBeGranted || closed;
    }

    /** Waits for the next request. Returns null after the end. */
    @Nullable
    Request take() {
        lock.lock();
        try {
            while (requests.isEmpty() && !closed) {
                changed.awaitUninterruptibly();
            }
            return requests.poll();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Waits for work, at most for the timeout. Returns null after the end.
     *
     * @param expected how many callers the last call has responded to. Their next requests should share one commit
     * @param gatherNanos how long to wait for them
     */
    @Nullable
    WorkBatch take(long timeoutNanos, int expected, long gatherNanos) {
        lock.lock();
        try {
            await(Math.min(expected, MAX_COMMANDS), gatherNanos);
            await(1, timeoutNanos);
            if (closed && requests.isEmpty()) {
                return null;
            }
            List<Request.Apply> commands = takeCommands();
            Request next = isCommand(requests.peek()) ? null : requests.poll();
            WorkBatch work = new WorkBatch(commands, next, heartbeat, frame, acknowledged, mayBeGranted, mayBeLost);
            heartbeat = 0;
            mayBeGranted = false;
            mayBeLost = false;
            return work;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Returns a read of a job's record, followed by the waiting ones that can share its query (P14). These overtake other
     * calls, but never a write of their own record. That is safe, because a job reads only after its grant has arrived.
     * They keep their places in the queue until {@link #removeAnswered}.
     */
    List<Request.ReadRecord> readsToShareWith(Request.ReadRecord first) {
        List<Request.ReadRecord> reads = new ArrayList<>(List.of(first));
        Set<String> written = new HashSet<>();
        int keysLength = first.key().length();
        for (Request request : firstRequests()) {
            if (request instanceof Request.ReadRecord read && isOfJob(read) && !written.contains(read.key())) {
                keysLength += read.key().length();
                if (reads.size() == MAX_SHARED_READS || keysLength > MAX_SHARED_KEYS_LENGTH) {
                    break;
                }
                reads.add(read);
            } else if (request instanceof Request.Apply apply && apply.command() instanceof Command.PutRecord put) {
                written.add(put.key());
            } else if (request instanceof Request.Apply apply
                    && apply.command() instanceof Command.DeleteRecord delete) {
                written.add(delete.key());
            }
        }
        return reads;
    }

    private List<Request> firstRequests() {
        lock.lock();
        try {
            return requests.stream().limit(MAX_COMMANDS).toList();
        } finally {
            lock.unlock();
        }
    }

    void removeAnswered(Set<Request.ReadRecord> reads) {
        change(() -> requests.removeIf(request -> request instanceof Request.ReadRecord read && reads.contains(read)));
    }

    static boolean isOfJob(Request.ReadRecord read) {
        return read.key().startsWith(JobAndPoolNames.ONCE_PREFIX);
    }

    int size() {
        lock.lock();
        try {
            return requests.size();
        } finally {
            lock.unlock();
        }
    }

    private void await(int count, long timeoutNanos) {
        awaitedRequests = count;
        try {
            long left = timeoutNanos;
            while (left > 0 && !isReady()) {
                left = changed.awaitNanos(left);
            }
        } catch (InterruptedException ignored) {
            // An application may interrupt all threads of a group. Only the client ends its stream.
        }
    }

    private List<Request.Apply> takeCommands() {
        List<Request.Apply> commands = new ArrayList<>();
        int bytes = 0;
        while (commands.size() < MAX_COMMANDS && bytes < MAX_CALL_BYTES && isCommand(requests.peek())) {
            Request.Apply apply = (Request.Apply) requests.remove();
            commands.add(apply);
            bytes += SqlCommandCodec.size(apply.command());
        }
        return commands;
    }

    private static boolean isCommand(@Nullable Request request) {
        return request instanceof Request.Apply apply && !(apply.command() instanceof Command.EndSession);
    }
}
