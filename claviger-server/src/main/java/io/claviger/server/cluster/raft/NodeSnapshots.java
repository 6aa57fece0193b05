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
import io.claviger.server.durable.StateCopy;
import io.claviger.server.log.FileLog;
import io.claviger.server.security.RareMessage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a node makes a snapshot, and writes it. The server continues meanwhile, because the snapshot is made from a
 * copy of the state, which is rebuilt from the last snapshot and the journal. Only if the last snapshot is damaged,
 * the state itself is copied, and the clients wait for that.
 */
final class NodeSnapshots {
    /** How many bytes of entries a snapshot replaces at least. Tests set a smaller number. */
    private static final String SNAPSHOT_BYTES = "claviger.cluster.snapshot-bytes";

    private static final long DEFAULT_SNAPSHOT_BYTES = 16L << 20;

    /** The space that an entry may take in the journal beside its data. */
    private static final int ENTRY_BYTES = 512;

    /** JRaft keeps the entries after the previous snapshot, and so does the journal. So the third one frees space. */
    private static final int ROUNDS_TO_FREE_SPACE = 3;

    /** The other nodes may have confirmed entries that are not on this disk yet. */
    private static final Duration OWN_DISK = Duration.ofSeconds(10);

    /** The snapshot is checked every 10 s, or more rarely if that would read more than 1 MB a second. */
    private static final long CHECK_NANOS = 10_000_000_000L;

    private static final long CHECK_NANOS_PER_BYTE = 1_000;
    private static final String REPAIRED = "This node has replaced its damaged snapshot by the state in its memory";
    private static final Logger log = LoggerFactory.getLogger(NodeSnapshots.class);

    private final long leastBytes = Long.getLong(SNAPSHOT_BYTES, DEFAULT_SNAPSHOT_BYTES);
    private final JournalStorage storage;
    private final SnapshotFiles files;
    private final Executor background;
    private final RareMessage failure = new RareMessage();
    private final AtomicLong newBytes = new AtomicLong();
    private volatile long lastBytes;
    private final RetryPause pause = new RetryPause();
    private volatile boolean isRequested;

    // Confined to the thread that calls requestIfDue.
    private int segments;
    private int rounds;
    private long checkedNanos = System.nanoTime();

    /** The state with which the node works. */
    interface Memory {
        /** Returns its snapshot; null if it is not the state after this entry. <b>Blocks.</b> */
        byte @Nullable [] stateAt(long index);
    }

    NodeSnapshots(JournalStorage storage, SnapshotFiles files, Executor background) {
        this.storage = storage;
        this.files = files;
        this.background = background;
    }

    /** Counts an entry that the next snapshot will contain. */
    void applied(int bytes) {
        newBytes.addAndGet(bytes + ENTRY_BYTES);
    }

    /** Replaces a state by that of a snapshot, and begins to count anew. <b>Blocks.</b> */
    void load(SnapshotReader snapshot, StateCopy state) throws IOException {
        files.reach(SnapshotStep.LOAD);
        ByteBuffer content = SnapshotFiles.read(snapshot);
        newBytes.set(0);
        stored(content.remaining());
        state.restore(snapshot.load().getLastIncludedIndex(), content);
        files.deleteFormer();
    }

    private void stored(long bytes) {
        lastBytes = bytes;
        storage.journal().reserveFor(bytes);
    }

    /** Asks JRaft for a snapshot if the log is long, or if that frees space on a full disk. Looks after the last one. */
    void requestIfDue(Consumer<Closure> request, Memory memory) {
        if (isRequested || !pause.isOver()) {
            return;
        }
        if (files.isDamaged()) {
            begin(() -> repair(request, memory));
        } else if (newBytes.get() >= Math.max(leastBytes, lastBytes) || canFreeSpace()) {
            begin(() -> request.accept(this::ended));
        } else if (System.nanoTime() - checkedNanos > Math.max(CHECK_NANOS, lastBytes * CHECK_NANOS_PER_BYTE)) {
            checkedNanos = System.nanoTime();
            begin(this::check);
        }
    }

    private void begin(Runnable task) {
        isRequested = true;
        background.execute(task);
    }

    private void check() {
        try (OpenSnapshot newest = files.open()) {
            if (newest != null) {
                var unused = newest.kept().check();
            }
        } catch (CorruptDataException noted) {
            log.debug("The repair comes next", noted);
        } finally {
            isRequested = false;
        }
    }

    /** JRaft makes no snapshot without a new entry. Then the damaged one is written anew. */
    private void repair(Consumer<Closure> request, Memory memory) {
        try (OpenSnapshot damaged = Objects.requireNonNull(files.open())) {
            byte[] state = memory.stateAt(damaged.kept().index());
            if (state == null) {
                request.accept(this::ended);
                return;
            }
            storage.journal().writeWithReserve(() -> files.repair(damaged.kept(), out -> out.write(state)));
            log.info(REPAIRED);
            ended(Status.OK());
        } catch (IOException | RuntimeException | OutOfMemoryError failed) {
            ended(notStored(failed));
        }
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
            pause.succeeded();
        } else {
            pause.failed();
        }
        isRequested = false;
    }

    /** Writes the snapshot that JRaft asks for. Never waits for the disk. */
    void save(SnapshotDraft draft, Memory memory, Closure done) {
        long covered = newBytes.get();
        byte[] copied;
        try {
            copied = files.isDamaged() ? memory.stateAt(draft.getCurrentMeta().getLastIncludedIndex()) : null;
        } catch (RuntimeException | OutOfMemoryError failed) {
            done.run(notStored(failed));
            return;
        }
        background.execute(() -> done.run(write(draft, copied, covered)));
    }

    /** Stores the snapshot before JRaft would, because JRaft ends the node if that fails. */
    private Status write(SnapshotDraft draft, byte @Nullable [] copied, long covered) {
        try {
            SnapshotMeta meta = draft.getCurrentMeta();
            FileLog.Snapshot state;
            if (copied == null) {
                files.reach(SnapshotStep.REBUILD);
                StateCopy copy = copyUpTo(new LogId(meta.getLastIncludedIndex(), meta.getLastIncludedTerm()));
                if (copy.isEmpty()) {
                    return new Status(RaftError.EAGAIN, "the state has no beginning yet");
                }
                state = copy::writeTo;
            } else {
                state = out -> out.write(copied);
            }
            AtomicLong bytes = new AtomicLong();
            storage.journal().writeWithReserve(() -> {
                draft.write(meta, state);
                bytes.set(Files.size(draft.directory().resolve(NodeMachine.FILE)));
                files.store(draft);
            });
            newBytes.addAndGet(-covered);
            stored(bytes.get());
            files.deleteFormer();
            if (copied != null) {
                log.info(REPAIRED);
            }
            return Status.OK();
        } catch (IOException | InterruptedException | RuntimeException | OutOfMemoryError | InternalError failed) {
            draft.discard();
            return notStored(failed);
        }
    }

    private Status notStored(Throwable cause) {
        boolean isLogged = cause instanceof CorruptDataException && files.isDamaged();
        if (!isLogged && failure.isDue()) {
            log.warn("Cannot store a snapshot. The log grows until the next attempt", cause);
        }
        // Not EIO: after that, JRaft ends the node.
        return new Status(RaftError.EAGAIN, "the snapshot was not stored");
    }

    private StateCopy copyUpTo(LogId last) throws IOException, InterruptedException {
        // If the term of the last entry is right, all entries before it are the confirmed ones.
        if (!storage.content().await(last, OWN_DISK)) {
            throw new IOException("entry " + last.getIndex() + " is not on the disk yet");
        }
        StateCopy copy = StateCopy.givingWay();
        long index = 0;
        try (SnapshotReader previous = files.open()) {
            if (previous != null) {
                index = previous.load().getLastIncludedIndex();
                if (index > last.getIndex()) {
                    throw new IOException("the last snapshot is newer than entry " + last.getIndex());
                }
                copy.restore(index, SnapshotFiles.read(previous));
            }
        }
        while (++index <= last.getIndex()) {
            LogEntry entry = Objects.requireNonNull(storage.getEntry(index), "an entry is missing");
            if (entry.getType() == EntryType.ENTRY_TYPE_DATA) {
                copy.apply(index, JournalStorage.bytes(entry.getData()));
            }
        }
        return copy;
    }
}
