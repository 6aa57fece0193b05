package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import io.claviger.server.durable.ReplayedState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Computes the digest of this node's state after an entry of the log. The server continues meanwhile, because the state is
 * rebuilt from the last snapshot and the journal. So the digest describes the state that the node has after a restart, backs
 * up, and sends to other nodes. Thread-safe.
 *
 * <p>A node cannot go back behind its snapshot. So each node first {@linkplain #prepare keeps its snapshot}, and the leader
 * then chooses an entry that is not before any of them. Until the digest is done, the node begins no snapshot. One that is
 * under way may end, because the journal keeps the entries after the previous snapshot.
 */
final class StateDigestCalculator {
    /** How long a node waits for the leader to choose the entry. */
    private static final Duration CHOICE_TIMEOUT = Duration.ofSeconds(10);

    /** How long a node waits for the chosen entry. */
    private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration SNAPSHOT_TIMEOUT = Duration.ofSeconds(60);

    private final JournalLogStorage storage;
    private final RaftSnapshotStorage files;
    private final AtomicReference<@Nullable BaseSnapshot> prepared = new AtomicReference<>();
    private final AtomicBoolean isComputing = new AtomicBoolean();

    /** The permit for a copy of the state. The heap may have no room for those of a snapshot and a digest together. */
    private final Semaphore copyPermit = new Semaphore(1, true);

    /**
     * The snapshot from which a digest is computed. Its state stays readable after its file is deleted.
     *
     * @param state null if the node has no snapshot yet
     */
    private record BaseSnapshot(LogId last, @Nullable ByteBuffer state, long openedNanos) {}

    StateDigestCalculator(JournalLogStorage storage, RaftSnapshotStorage files) {
        this.storage = storage;
        this.files = files;
    }

    /** Returns whether the next snapshot has to wait. Never blocks. */
    boolean delaysSnapshots() {
        BaseSnapshot base = prepared.get();
        if (base != null && System.nanoTime() - base.openedNanos > CHOICE_TIMEOUT.toNanos()) {
            prepared.compareAndSet(base, null);
        }
        return prepared.get() != null || isComputing.get();
    }

    /** Forwards a request for a snapshot. <b>Blocks</b> while a digest has a copy of the state. */
    void snapshot(Consumer<Closure> request, Closure done) {
        copyPermit.acquireUninterruptibly();
        AtomicBoolean hasPermit = new AtomicBoolean(true);
        request.accept(status -> {
            if (hasPermit.getAndSet(false)) {
                copyPermit.release();
            }
            done.run(status);
        });
    }

    /** Returns the index of the newest snapshot; 0 if there is none. */
    long snapshotIndex() {
        return files.newest().map(SnapshotMeta::getLastIncludedIndex).orElse(0L);
    }

    /** Returns the newest entry on this node's disk up to an index; the index 0 if there is none. */
    LogId storedUpTo(long index) {
        long last = Math.min(index, storage.content().last());
        RaftJournalIndex.IndexedEntry entry = storage.content().get(last);
        return entry == null ? new LogId(0, 0) : new LogId(last, entry.term());
    }

    /** Keeps the newest snapshot for {@link #digestAfter}. Returns the earliest possible entry. <b>Blocks.</b> */
    LogId prepare() throws IOException {
        BaseSnapshot base = newest();
        prepared.set(base);
        return base.last;
    }

    private BaseSnapshot newest() throws IOException {
        try (SnapshotReader snapshot = files.open()) {
            if (snapshot == null) {
                return new BaseSnapshot(new LogId(0, 0), null, System.nanoTime());
            }
            SnapshotMeta meta = snapshot.load();
            LogId last = new LogId(meta.getLastIncludedIndex(), meta.getLastIncludedTerm());
            return new BaseSnapshot(last, RaftSnapshotStorage.read(snapshot), System.nanoTime());
        }
    }

    /**
     * Returns the digest of the state after a committed entry. <b>Blocks</b> for about as long as a snapshot takes.
     *
     * @throws IOException if this node cannot rebuild that state now
     */
    String digestAfter(LogId last) throws IOException, InterruptedException {
        if (isComputing.getAndSet(true)) {
            throw new IOException("the digest of an earlier comparison is not done yet");
        }
        try {
            BaseSnapshot kept = prepared.getAndSet(null);
            BaseSnapshot base = kept == null ? newest() : kept;
            requireEntries(base.last, last);
            if (!copyPermit.tryAcquire(SNAPSHOT_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                throw new IOException("its snapshot is not done yet");
            }
            try {
                return digest(base, last.getIndex());
            } finally {
                copyPermit.release();
            }
        } finally {
            isComputing.set(false);
        }
    }

    private void requireEntries(LogId base, LogId last) throws IOException, InterruptedException {
        if (base.equals(last)) {
            return;
        }
        if (base.getIndex() >= last.getIndex()) {
            throw new IOException("its snapshot has replaced entry " + last.getIndex());
        }
        // If the term of the last entry is right, all entries before it are the committed ones.
        if (!storage.content().await(last, CATCH_UP_TIMEOUT)) {
            throw new IOException("it lags, and does not have entry " + last.getIndex() + " yet");
        }
    }

    private String digest(BaseSnapshot base, long last) throws IOException {
        ReplayedState copy = ReplayedState.withHeapGuard();
        if (base.state != null) {
            copy.restore(base.last.getIndex(), base.state);
        }
        for (long index = base.last.getIndex() + 1; index <= last; index++) {
            LogEntry entry = storage.getEntry(index);
            if (entry == null) {
                throw new IOException("a snapshot has replaced entry " + index);
            }
            if (entry.getType() == EntryType.ENTRY_TYPE_DATA) {
                copy.apply(index, JournalLogStorage.bytes(entry.getData()));
            }
        }
        if (copy.isEmpty()) {
            throw new IOException("the first start of the cluster is not complete");
        }
        return copy.digest();
    }
}
