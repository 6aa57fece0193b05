package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import io.claviger.engine.CorruptDataException;
import io.claviger.server.durable.ReplayedState;
import io.claviger.server.limits.LogRateLimiter;
import io.claviger.server.log.RetryableWrite;
import io.claviger.server.log.WriteAheadLog;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a node makes a snapshot, and writes it. The server continues meanwhile, because the snapshot is made from a
 * copy of the state, which is rebuilt from the last snapshot and the journal. Only if the last snapshot is damaged,
 * the state itself is written, and the clients wait for that, though not for its fsync.
 */
final class RaftSnapshotter {
    /** How many bytes of entries a snapshot replaces at least. Tests set a smaller number. */
    private static final String SNAPSHOT_BYTES = "claviger.cluster.snapshot-bytes";

    private static final long DEFAULT_SNAPSHOT_BYTES = 16L << 20;

    /** The space that an entry may take in the journal beside its data. */
    private static final int ENTRY_BYTES = 512;

    /** JRaft keeps the entries after the previous snapshot, and so does the journal. So the third one frees space. */
    private static final int ROUNDS_TO_FREE_SPACE = 3;

    /** The other nodes may have committed entries that are not on this disk yet. */
    private static final Duration LOCAL_WRITE_TIMEOUT = Duration.ofSeconds(10);

    /** The snapshot is checked every 10 s, or more rarely if that would read more than 1 MB a second. */
    private static final long CHECK_INTERVAL_NANOS = 10_000_000_000L;

    private static final long CHECK_NANOS_PER_BYTE = 1_000;
    private static final String REPAIRED = "This node has replaced its damaged snapshot by the state in its memory";
    private static final Logger log = LoggerFactory.getLogger(RaftSnapshotter.class);

    private final long minBytes = Long.getLong(SNAPSHOT_BYTES, DEFAULT_SNAPSHOT_BYTES);
    private final JournalLogStorage storage;
    private final RaftSnapshotStorage files;
    private final Executor background;
    private final LogRateLimiter failureWarning = new LogRateLimiter();
    private final AtomicLong newBytes = new AtomicLong();
    private volatile long lastBytes;
    private final SnapshotRetryBackoff backoff = new SnapshotRetryBackoff();
    private volatile boolean isRequested;

    /** The newest snapshot must have a greater index than this; -1 if none is demanded. */
    private final AtomicLong superseded = new AtomicLong(-1);

    // Confined to the thread that calls requestIfDue.
    private int segments;
    private int rounds;
    private long checkedNanos = System.nanoTime();

    /** The state in memory, to which the node applies its entries. */
    interface LiveState {
        /** Returns the index of its last entry. */
        long applied();

        /** Writes its snapshot. Returns false instead if it is not the state after this entry. <b>Blocks.</b> */
        boolean write(long index, OutputStream out) throws IOException;
    }

    RaftSnapshotter(JournalLogStorage storage, RaftSnapshotStorage files, Executor background) {
        this.storage = storage;
        this.files = files;
        this.background = background;
    }

    /** Counts an entry that the next snapshot will contain. */
    void applied(int bytes) {
        newBytes.addAndGet(bytes + ENTRY_BYTES);
    }

    /** Replaces a state by that of a snapshot, and begins to count anew. <b>Blocks.</b> */
    void load(SnapshotReader snapshot, ReplayedState state) throws IOException {
        files.notifyStep(SnapshotStep.LOAD);
        ByteBuffer content = RaftSnapshotStorage.read(snapshot);
        newBytes.set(0);
        stored(content.remaining());
        state.restore(snapshot.load().getLastIncludedIndex(), content);
        files.deleteFormer();
    }

    private void stored(long bytes) {
        lastBytes = bytes;
        storage.journal().reserveFor(bytes);
    }

    /** Demands a snapshot with a greater index than this, which must be below that of the state. */
    void supersede(long index) {
        superseded.accumulateAndGet(index, Math::max);
    }

    private boolean isDemanded() {
        return files.newest().map(SnapshotMeta::getLastIncludedIndex).orElse(0L) <= superseded.get();
    }

    /**
     * Requests a snapshot from JRaft if the log is long, or if that frees space on a full disk. Also checks and repairs
     * the last one.
     */
    void requestIfDue(Consumer<Closure> request, LiveState liveState) {
        if (isRequested || !backoff.hasElapsed()) {
            return;
        }
        if (files.isDamaged()) {
            begin(() -> repair(request, liveState));
        } else if (newBytes.get() >= Math.max(minBytes, lastBytes) || isDemanded() || canFreeSpace()) {
            begin(() -> request.accept(this::ended));
        } else if (System.nanoTime() - checkedNanos
                > Math.max(CHECK_INTERVAL_NANOS, lastBytes * CHECK_NANOS_PER_BYTE)) {
            checkedNanos = System.nanoTime();
            begin(this::check);
        }
    }

    private void begin(Runnable task) {
        isRequested = true;
        background.execute(task);
    }

    private void check() {
        try (PinnedSnapshotReader newest = files.open()) {
            if (newest != null) {
                var unused = newest.snapshot().check();
            }
        } catch (CorruptDataException alreadyLogged) {
            log.debug("The repair comes next", alreadyLogged);
        } catch (IOException unreadable) {
            if (failureWarning.isDue()) {
                log.warn("The snapshot cannot be checked now: {}", unreadable.toString());
            }
        } finally {
            isRequested = false;
        }
    }

    /** JRaft makes no snapshot without a new entry. Then the damaged one is written anew. */
    private void repair(Consumer<Closure> request, LiveState liveState) {
        try (PinnedSnapshotReader damaged = Objects.requireNonNull(files.open())) {
            long index = damaged.snapshot().index();
            if (liveState.applied() != index) {
                request.accept(this::ended);
                return;
            }
            storage.journal().writeWithReserve(() -> files.repair(damaged.snapshot(), stateAt(index, liveState)));
            log.info(REPAIRED);
            ended(Status.OK());
        } catch (IOException | RuntimeException | Error failed) {
            ended(notStored(failed));
        }
    }

    private static WriteAheadLog.SnapshotContent stateAt(long index, LiveState liveState) {
        return out -> {
            if (!liveState.write(index, out)) {
                throw new IllegalStateException("a new entry has changed the state");
            }
        };
    }

    private boolean canFreeSpace() {
        int closed = storage.journal().closedSegments();
        if (closed != segments || !storage.journal().isDiskFull()) {
            segments = closed;
            rounds = 0;
            return false;
        }
        if (closed == 0 || rounds == ROUNDS_TO_FREE_SPACE) {
            return false;
        }
        rounds++;
        return true;
    }

    private void ended(Status status) {
        if (status.isOk() && !files.isDamaged()) {
            backoff.succeeded();
        } else {
            backoff.failed();
        }
        isRequested = false;
    }

    /** Writes the snapshot that JRaft requests. Waits for the disk only if the last snapshot is damaged. */
    void save(SnapshotDraft draft, LiveState liveState, Closure done) {
        long covered = newBytes.get();
        boolean isRepair = files.isDamaged();
        if (isRepair) {
            WriteAheadLog.SnapshotContent state = stateAt(draft.getCurrentMeta().getLastIncludedIndex(), liveState);
            try {
                storage.journal().writeWithReserve(() -> draft.writeState(state));
            } catch (IOException | RuntimeException | Error failed) {
                draft.discard();
                done.run(notStored(failed));
                return;
            }
        }
        background.execute(() -> done.run(write(draft, isRepair, covered)));
    }

    /** Stores the snapshot before JRaft would, because JRaft stops the node if that fails. */
    private Status write(SnapshotDraft draft, boolean hasState, long covered) {
        try {
            SnapshotMeta meta = draft.getCurrentMeta();
            RetryableWrite content;
            if (!hasState) {
                files.notifyStep(SnapshotStep.REBUILD);
                ReplayedState copy = copyUpTo(new LogId(meta.getLastIncludedIndex(), meta.getLastIncludedTerm()));
                if (copy.isEmpty()) {
                    return new Status(RaftError.EAGAIN, "the state has no beginning yet");
                }
                content = () -> draft.write(meta, copy::writeTo);
            } else {
                content = () -> draft.complete(meta);
            }
            AtomicLong bytes = new AtomicLong();
            storage.journal().writeWithReserve(() -> {
                content.write();
                bytes.set(Files.size(draft.directory().resolve(RaftStateMachine.STATE_FILE)));
                files.store(draft);
            });
            newBytes.addAndGet(-covered);
            stored(bytes.get());
            files.deleteFormer();
            if (hasState) {
                log.info(REPAIRED);
            }
            return Status.OK();
        } catch (IOException | InterruptedException | RuntimeException | Error failed) {
            draft.discard();
            return notStored(failed);
        }
    }

    private Status notStored(Throwable cause) {
        boolean isLogged = cause instanceof CorruptDataException && files.isDamaged();
        if (!isLogged && failureWarning.isDue()) {
            log.warn("Cannot store a snapshot. The log grows until the next attempt", cause);
        }
        // Not EIO: after that, JRaft stops the node.
        return new Status(RaftError.EAGAIN, "the snapshot was not stored");
    }

    private ReplayedState copyUpTo(LogId last) throws IOException, InterruptedException {
        // If the term of the last entry is right, all entries before it are the committed ones.
        if (!storage.content().await(last, LOCAL_WRITE_TIMEOUT)) {
            throw new IOException("entry " + last.getIndex() + " is not on the disk yet");
        }
        ReplayedState copy = ReplayedState.withHeapGuard();
        long index = 0;
        try (SnapshotReader previous = files.open()) {
            if (previous != null) {
                index = previous.load().getLastIncludedIndex();
                if (index > last.getIndex()) {
                    throw new IOException("the last snapshot is newer than entry " + last.getIndex());
                }
                copy.restore(index, RaftSnapshotStorage.read(previous));
            }
        }
        while (++index <= last.getIndex()) {
            LogEntry entry = Objects.requireNonNull(storage.getEntry(index), "an entry is missing");
            if (entry.getType() == EntryType.ENTRY_TYPE_DATA) {
                copy.apply(index, JournalLogStorage.bytes(entry.getData()));
            }
        }
        return copy;
    }
}
