package io.claviger.engine;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A copy of the main facts about the names in use. It is made in short steps, between which the engine may apply
 * commands. It contains each name that is in use from its start to its last step, exactly once. Other names may be
 * missing.
 *
 * <p>The steps must run on the engine's thread. Any thread may read the complete copy.
 */
public final class IncrementalLockCopy {
    /** How many names and waiters a step reads. It always reads the whole queue of a name. */
    static final int STEP = 10_000;

    private static final long NANOS_PER_SECOND = 1_000_000_000L;

    private final MachineState state;
    private final boolean contended;
    private final List<SummaryChunk> chunks = new ArrayList<>();
    private final Set<Long> waitingSessions = new TreeSet<>();
    private List<LockState> locks;
    private int next;

    IncrementalLockCopy(MachineState state, boolean contended) {
        this.state = state;
        this.contended = contended;
        this.locks = !contended || state.waiters > 0 ? state.locks.copy() : List.of();
    }

    /** Copies some more names. Returns whether the copy is complete. */
    public boolean advance() {
        List<LockState> found = new ArrayList<>();
        for (int read = 0; read < STEP && next < locks.size(); read++) {
            LockState lock = locks.get(next++);
            // A name that became free meanwhile has no holders.
            if (lock.holders != null && (!contended || lock.queue != null)) {
                found.add(lock);
                read += lock.waiters();
            }
        }
        SummaryChunk chunk = new SummaryChunk(found.size());
        found.forEach(chunk::add);
        chunks.add(chunk);
        if (next < locks.size()) {
            return false;
        }
        locks = List.of();
        next = 0;
        return true;
    }

    /** Returns the copied names, in no order. */
    public Stream<LockSummary> stream() {
        return chunks.stream().flatMap(chunk -> IntStream.range(0, chunk.size).mapToObj(chunk::get));
    }

    /** Returns the number of copied names. */
    public int size() {
        return chunks.stream().mapToInt(chunk -> chunk.size).sum();
    }

    /** Returns the sessions that wait for one of the copied names. */
    public Set<Long> waitingSessions() {
        return Collections.unmodifiableSet(waitingSessions);
    }

    private long seconds(Claim claim) {
        return Math.max(0, state.queryNanos / NANOS_PER_SECOND - claim.sinceSeconds());
    }

    /** The names of one step. They are kept in arrays, because a million new objects cause a long garbage collection. */
    private final class SummaryChunk {
        private final String[] names;
        private final String[] labels;
        private final int[] capacities;
        private final int[] waiting;
        private final long[] heldSeconds;
        private final long[] waitedSeconds;
        int size;

        SummaryChunk(int maxNames) {
            names = new String[maxNames];
            labels = new String[maxNames];
            capacities = new int[maxNames];
            waiting = new int[maxNames];
            heldSeconds = new long[maxNames];
            waitedSeconds = new long[maxNames];
        }

        void add(LockState lock) {
            Claim holder = Objects.requireNonNull(lock.holders);
            names[size] = lock.name;
            labels[size] = holder.label();
            capacities[size] = lock.capacity();
            waiting[size] = lock.waiters();
            heldSeconds[size] = seconds(holder);
            if (lock.queue != null) {
                ClaimRingIterator.forEach(lock.queue.head, claim -> claim.lockNext, waiter -> {
                    waitedSeconds[size] += seconds(waiter);
                    waitingSessions.add(waiter.session.id);
                });
            }
            size++;
        }

        LockSummary get(int at) {
            return new LockSummary(
                    names[at], capacities[at], labels[at], heldSeconds[at], waiting[at], waitedSeconds[at]);
        }
    }
}
