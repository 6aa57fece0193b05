package io.claviger.server.gate;

import io.claviger.server.gate.WatchSnapshotCache.SnapshotKey;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Schedules the two resources that are scarce when many watches start together (W7). Confined to the engine's thread.
 *
 * <ul>
 *   <li><b>Scans.</b> The snapshot of a prefix of locks may have to sort names first, in many steps. Commands run
 *       between these steps.
 *   <li><b>Memory.</b> A long response counts until its client has read it. A response that several watches share
 *       counts once.
 * </ul>
 *
 * <p>A queued watch holds no response. It is woken later, and builds its response then.
 */
final class WatchScheduler {
    /** The length up to which the socket takes a response at once. */
    static final int SHORT_BYTES = 8 * 1024;

    /** Over HTTP, each response in flight takes a thread, and this is half of them. */
    static final int MAX_IN_FLIGHT = 100;

    private final long maxBytes;
    private final FairQueue<ScheduledWatch> scanQueue = new FairQueue<>(ScheduledWatch::identity);
    private final FairQueue<ScheduledWatch> memoryQueue = new FairQueue<>(ScheduledWatch::identity);

    /** The watches that have left a queue, and have not retried yet. */
    private final Set<ScheduledWatch> woken = new HashSet<>();

    private final Map<ScheduledWatch, InFlightResponse> inFlight = new LinkedHashMap<>();
    private final IdentityHashMap<Object, Integer> readers = new IdentityHashMap<>();
    private long usedBytes;
    private long periods;
    private boolean hasScanned;
    private boolean isScheduled;

    /** A watch. */
    interface ScheduledWatch {
        String identity();

        SnapshotKey snapshotKey();

        /** Returns whether a response is sent from the engine's objects, and not from a copy. */
        boolean sharesResponses();

        /** Makes the watch retry in a later task. */
        void wake();

        /** Runs a task after the commands that have arrived meanwhile. */
        void afterOthers(Runnable task);

        /** Called if the client has not read its response for too long, while others wait. */
        void overdue();
    }

    private record InFlightResponse(Object content, long bytes, long period) {}

    /** @param maxBytes above this, no further response begins */
    WatchScheduler(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Returns whether a watch may scan now. If not, it is queued. */
    boolean mayScan(ScheduledWatch watch) {
        boolean may = woken.contains(watch) || (!hasScanned && scanQueue.isEmpty());
        if (may) {
            hasScanned = true;
            scanQueue.remove(watch);
            SnapshotKey key = watch.snapshotKey();
            scanQueue.stream().filter(other -> other.snapshotKey().equals(key)).forEach(ScheduledWatch::wake);
        } else {
            scanQueue.add(watch);
        }
        schedule(watch);
        return may;
    }

    /** Queues a watch that has run one step of its scan, and needs another one. */
    void scanLater(ScheduledWatch watch) {
        woken.remove(watch);
        scanQueue.add(watch);
        schedule(watch);
    }

    /**
     * Returns whether a watch may send a response now. Then {@link #sent} or {@link #remove} must follow. If not, it is
     * queued.
     *
     * @param content the same object for all watches with the same response
     */
    boolean maySend(ScheduledWatch watch, Object content, long bytes) {
        boolean isFirst = woken.remove(watch) || memoryQueue.isEmpty();
        scanQueue.remove(watch);
        boolean joins = watch.sharesResponses() && readers.containsKey(content);
        boolean fits = joins ? inFlight.size() < MAX_IN_FLIGHT : isFirst && hasRoom();
        if (bytes > SHORT_BYTES && !fits) {
            memoryQueue.add(watch);
            schedule(watch);
            return false;
        }
        memoryQueue.remove(watch);
        if (bytes > SHORT_BYTES) {
            begin(watch, new InFlightResponse(watch.sharesResponses() ? content : new Object(), bytes, periods));
        }
        return true;
    }

    private boolean hasRoom() {
        return usedBytes < maxBytes && inFlight.size() < MAX_IN_FLIGHT;
    }

    private void begin(ScheduledWatch watch, InFlightResponse response) {
        sent(watch);
        inFlight.put(watch, response);
        if (readers.merge(response.content, 1, Integer::sum) > 1) {
            return;
        }
        usedBytes += response.bytes;
        if (watch.sharesResponses()) {
            SnapshotKey key = watch.snapshotKey();
            memoryQueue.stream()
                    .filter(other ->
                            other.sharesResponses() && other.snapshotKey().equals(key))
                    .limit(MAX_IN_FLIGHT - inFlight.size())
                    .forEach(ScheduledWatch::wake);
        }
    }

    /** Stops counting the in-flight response of a watch, if it has one. */
    void sent(ScheduledWatch watch) {
        InFlightResponse response = inFlight.remove(watch);
        if (response == null) {
            return;
        }
        if (readers.computeIfPresent(response.content, (content, count) -> count == 1 ? null : count - 1) == null) {
            usedBytes -= response.bytes;
        }
        if (!memoryQueue.isEmpty()) {
            schedule(watch);
        }
    }

    /** Forgets a watch. */
    void remove(ScheduledWatch watch) {
        woken.remove(watch);
        scanQueue.remove(watch);
        memoryQueue.remove(watch);
        sent(watch);
    }

    /**
     * Stops counting the responses that have been in flight for a whole period between two calls, and reports them as
     * overdue, if other watches wait.
     */
    void endPeriod() {
        periods++;
        if (memoryQueue.isEmpty()) {
            return;
        }
        List<ScheduledWatch> overdue = inFlight.entrySet().stream()
                .filter(response -> periods - response.getValue().period > 1)
                .map(Map.Entry::getKey)
                .toList();
        for (ScheduledWatch watch : overdue) {
            sent(watch);
            watch.overdue();
        }
    }

    private void schedule(ScheduledWatch any) {
        if (!isScheduled) {
            isScheduled = true;
            any.afterOthers(this::wakeNext);
        }
    }

    private void wakeNext() {
        isScheduled = false;
        hasScanned = false;
        if (!memoryQueue.isEmpty() && hasRoom()) {
            wakeFromQueue(memoryQueue.take());
        }
        if (!scanQueue.isEmpty()) {
            wakeFromQueue(scanQueue.take());
        }
    }

    private void wakeFromQueue(ScheduledWatch watch) {
        woken.add(watch);
        watch.wake();
        schedule(watch);
    }
}
