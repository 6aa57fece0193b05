package io.claviger.server.cluster;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotWriter;
import io.claviger.server.durable.StateCopy;
import io.claviger.server.security.RareMessage;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a node makes a snapshot, and writes it. The server continues meanwhile, because the snapshot is made from a
 * copy of the state, which is rebuilt from the last snapshot and the journal.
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

    private static final long RETRY_SECONDS = 10;
    private static final Logger log = LoggerFactory.getLogger(NodeSnapshots.class);

    private final long leastBytes = Long.getLong(SNAPSHOT_BYTES, DEFAULT_SNAPSHOT_BYTES);
    private final JournalStorage storage;
    private final SnapshotFiles files;
    private final Executor background;
    private final RareMessage failure = new RareMessage();
    private final AtomicLong newBytes = new AtomicLong();
    private volatile long lastBytes;
    private volatile long nextNanos = System.nanoTime();
    private volatile boolean isRequested;

    // Confined to the thread that calls requestIfDue.
    private int segments;
    private int rounds;

    NodeSnapshots(JournalStorage storage, SnapshotFiles files, Executor background) {
        this.storage = storage;
        this.files = files;
        this.background = background;
    }

    /** Counts an entry that the next snapshot will contain. */
    void applied(int bytes) {
        newBytes.addAndGet(bytes + ENTRY_BYTES);
    }

    /** Begins to count anew, because the node has loaded a snapshot of this length. */
    void loaded(long bytes) {
        newBytes.set(0);
        stored(bytes);
    }

    private void stored(long bytes) {
        lastBytes = bytes;
        storage.journal().reserveFor(bytes);
    }

    /** Asks JRaft for a snapshot if the log is long, or if that frees space on a full disk. */
    void requestIfDue(Consumer<Closure> request) {
        if (isRequested || System.nanoTime() - nextNanos < 0) {
            return;
        }
        if (newBytes.get() >= Math.max(leastBytes, lastBytes) || canFreeSpace()) {
            isRequested = true;
            background.execute(() -> request.accept(this::ended));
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
        if (!status.isOk()) {
            nextNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(RETRY_SECONDS);
        }
        isRequested = false;
    }

    /** Writes the snapshot that JRaft asks for. Returns at once. */
    void save(SnapshotWriter writer, Closure done) {
        long covered = newBytes.get();
        background.execute(() -> done.run(write(writer, covered)));
    }

    private Status write(SnapshotWriter writer, long covered) {
        try {
            SnapshotMeta meta = writer.getCurrentMeta();
            StateCopy copy = copyUpTo(new LogId(meta.getLastIncludedIndex(), meta.getLastIncludedTerm()));
            if (copy.isEmpty()) {
                return new Status(RaftError.EAGAIN, "the state has no beginning yet");
            }
            Path file = Path.of(writer.getPath(), NodeMachine.FILE);
            storage.journal().writeWithReserve(() -> write(copy, file, writer));
            newBytes.addAndGet(-covered);
            stored(Files.size(file));
            return Status.OK();
        } catch (IOException | InterruptedException | RuntimeException | OutOfMemoryError failed) {
            if (failure.isDue()) {
                log.warn("Cannot store a snapshot. The log grows until the next attempt", failed);
            }
            // Not EIO: after that, JRaft ends the node.
            return new Status(RaftError.EAGAIN, "the snapshot was not stored");
        }
    }

    private static void write(StateCopy copy, Path file, SnapshotWriter writer) throws IOException {
        try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
            copy.writeTo(out);
        }
        if (!writer.addFile(NodeMachine.FILE)) {
            throw new IOException(file + " is not durable");
        }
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
