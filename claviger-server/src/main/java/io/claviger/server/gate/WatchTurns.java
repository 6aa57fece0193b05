package io.claviger.server.gate;

import io.claviger.server.gate.SharedSnapshots.Subject;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Makes watches take turns for the two things that are scarce when many start together (W7). Confined to the engine's thread.
 *
 * <ul>
 *   <li><b>Scans.</b> The snapshot of a prefix of locks may have to sort names first, in many steps. Commands have their
 *       turn between two of them.
 *   <li><b>Memory.</b> A long answer counts until its client has read it. An answer that several watches share counts once.
 * </ul>
 *
 * <p>A watch without a turn keeps no answer. It is woken later, and makes its answer then.
 */
final class WatchTurns {
    /** The length up to which the socket takes an answer at once. */
    static final int SHORT_BYTES = 8 * 1024;

    /** Over HTTP, each answer under way takes a thread, and this is half of them. */
    static final int MAX_UNDER_WAY = 100;

    private final long maxBytes;
    private final FairQueue<Taker> forScan = new FairQueue<>(Taker::identity);
    private final FairQueue<Taker> forMemory = new FairQueue<>(Taker::identity);

    /** The watches that have left a queue, and have not tried again yet. */
    private final Set<Taker> called = new HashSet<>();

    private final Map<Taker, Turn> underWay = new LinkedHashMap<>();
    private final IdentityHashMap<Object, Integer> readers = new IdentityHashMap<>();
    private long usedBytes;
    private long periods;
    private boolean hasScanned;
    private boolean isScheduled;

    /** A watch. */
    interface Taker {
        String identity();

        Subject subject();

        /** Returns whether an answer is sent from the engine's objects, and not from a copy. */
        boolean sharesAnswers();

        /** Makes the watch try again in a later task. */
        void wake();

        /** Runs a task after the commands that have arrived meanwhile. */
        void afterOthers(Runnable task);

        /** Called if the client has not read its answer for too long, while others wait. */
        void overdue();
    }

    private record Turn(Object content, long bytes, long period) {}

    /** @param maxBytes above this, no further answer begins */
    WatchTurns(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Returns whether a watch may scan now. If not, it is queued. */
    boolean mayScan(Taker taker) {
        boolean may = called.contains(taker) || (!hasScanned && forScan.isEmpty());
        if (may) {
            hasScanned = true;
            forScan.remove(taker);
            Subject subject = taker.subject();
            forScan.stream().filter(other -> other.subject().equals(subject)).forEach(Taker::wake);
        } else {
            forScan.add(taker);
        }
        schedule(taker);
        return may;
    }

    /** Queues a watch that has had its turn, and needs another one. */
    void scanLater(Taker taker) {
        called.remove(taker);
        forScan.add(taker);
        schedule(taker);
    }

    /**
     * Returns whether a watch may send an answer now. Then {@link #sent} or {@link #leave} must follow. If not, it is queued.
     *
     * @param content the same object for all watches with the same answer
     */
    boolean maySend(Taker taker, Object content, long bytes) {
        boolean isFirst = called.remove(taker) || forMemory.isEmpty();
        forScan.remove(taker);
        boolean joins = taker.sharesAnswers() && readers.containsKey(content);
        boolean fits = joins ? underWay.size() < MAX_UNDER_WAY : isFirst && hasRoom();
        if (bytes > SHORT_BYTES && !fits) {
            forMemory.add(taker);
            schedule(taker);
            return false;
        }
        forMemory.remove(taker);
        if (bytes > SHORT_BYTES) {
            begin(taker, new Turn(taker.sharesAnswers() ? content : new Object(), bytes, periods));
        }
        return true;
    }

    private boolean hasRoom() {
        return usedBytes < maxBytes && underWay.size() < MAX_UNDER_WAY;
    }

    private void begin(Taker taker, Turn turn) {
        sent(taker);
        underWay.put(taker, turn);
        if (readers.merge(turn.content, 1, Integer::sum) > 1) {
            return;
        }
        usedBytes += turn.bytes;
        if (taker.sharesAnswers()) {
            Subject subject = taker.subject();
            forMemory.stream()
                    .filter(other -> other.sharesAnswers() && other.subject().equals(subject))
                    .limit(MAX_UNDER_WAY - underWay.size())
                    .forEach(Taker::wake);
        }
    }

    /** Ends the turn of a watch, if it has one. */
    void sent(Taker taker) {
        Turn turn = underWay.remove(taker);
        if (turn == null) {
            return;
        }
        if (readers.computeIfPresent(turn.content, (content, count) -> count == 1 ? null : count - 1) == null) {
            usedBytes -= turn.bytes;
        }
        if (!forMemory.isEmpty()) {
            schedule(taker);
        }
    }

    /** Forgets a watch. */
    void leave(Taker taker) {
        called.remove(taker);
        forScan.remove(taker);
        forMemory.remove(taker);
        sent(taker);
    }

    /** Ends the turns that have lasted for a whole period between two calls, if others wait. */
    void endPeriod() {
        periods++;
        if (forMemory.isEmpty()) {
            return;
        }
        List<Taker> overdue = underWay.entrySet().stream()
                .filter(turn -> periods - turn.getValue().period > 1)
                .map(Map.Entry::getKey)
                .toList();
        for (Taker taker : overdue) {
            sent(taker);
            taker.overdue();
        }
    }

    private void schedule(Taker any) {
        if (!isScheduled) {
            isScheduled = true;
            any.afterOthers(this::callNext);
        }
    }

    private void callNext() {
        isScheduled = false;
        hasScanned = false;
        if (!forMemory.isEmpty() && hasRoom()) {
            call(forMemory.take());
        }
        if (!forScan.isEmpty()) {
            call(forScan.take());
        }
    }

    private void call(Taker taker) {
        called.add(taker);
        taker.wake();
        schedule(taker);
    }
}
