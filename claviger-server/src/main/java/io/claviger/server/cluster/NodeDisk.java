package io.claviger.server.cluster;

import io.claviger.server.log.FileLog;
import io.claviger.server.log.ReplicatedLog;
import io.claviger.server.log.SnapshotTask;
import io.claviger.server.raft.Environment;
import io.claviger.server.raft.NodeState;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The disk of a node. It has the journal, from which a restart rebuilds the {@link NodeState}. While two nodes exchange a
 * snapshot, it also has the files {@code outgoing} and {@code incoming}.
 *
 * <p>The journal has a thread of its own, and so have the copies of the state from which snapshots are made. All methods
 * must be called on the event loop, and only {@link #replaceJournal} blocks it.
 */
final class NodeDisk implements Environment.Disk {
    /** After a failure, the next snapshot for another node has to wait for this long. */
    private static final long RETRY_SECONDS = 10;

    private static final Logger log = LoggerFactory.getLogger(NodeDisk.class);

    private final Executor loop;
    private final Listener listener;
    private final Path directory;
    private final Path incoming;
    private final Path outgoing;
    private final FileLog journal;
    private final ScheduledExecutorService copies;

    /** The index of the last record on disk. */
    private long written;

    private long unwrittenBytes;

    /** Hears about the journal. */
    interface Listener {
        /** The next record is on disk. Called on the event loop. */
        void written();

        /** The disk has become full, or has space again. Called on any thread. */
        void diskFull(boolean full);

        /** The journal cannot be written any more. Called on any thread. */
        void failed(Throwable cause);
    }

    /**
     * Restores the state from the journal. <b>Blocks</b> until this is done.
     *
     * @param snapshotBytes the length of the journal after which a snapshot replaces it
     * @param loop runs tasks on the event loop
     * @throws IOException if the journal is damaged or in use
     */
    NodeDisk(Path directory, NodeState state, long snapshotBytes, Executor loop, Listener listener) throws IOException {
        this.loop = loop;
        this.listener = listener;
        this.directory = directory;
        this.incoming = directory.resolve("incoming");
        this.outgoing = directory.resolve("outgoing");
        this.journal = FileLog.open(directory);
        try {
            Files.deleteIfExists(incoming);
            Files.deleteIfExists(outgoing);
            Records records = new Records(state);
            journal.start(records);
            records.isRestored = true;
        } catch (IOException | RuntimeException unusable) {
            journal.close();
            throw unusable;
        }
        this.copies = SnapshotTask.start(journal, snapshotBytes, NodeCopy::new);
    }

    /** Receives the records from the journal: first those of earlier runs, then each new one when it is durable. */
    private final class Records implements ReplicatedLog.Replica {
        private final NodeState state;
        private boolean isRestored;

        Records(NodeState state) {
            this.state = state;
        }

        @Override
        public void restore(long index, ByteBuffer snapshot) throws IOException {
            state.restore(index, snapshot);
            written = index;
        }

        @Override
        public void apply(long index, byte[] record) {
            if (isRestored) {
                loop.execute(() -> {
                    written = index;
                    unwrittenBytes -= record.length;
                    listener.written();
                });
            } else {
                state.apply(index, record);
                written = index;
            }
        }

        @Override
        public byte[] stamp(byte[] record) {
            return record;
        }

        @Override
        public void diskFull(boolean full) {
            listener.diskFull(full);
        }

        @Override
        public void failed(Throwable cause) {
            listener.failed(cause);
        }
    }

    @Override
    public void write(byte[] record) {
        unwrittenBytes += record.length;
        journal.append(record);
    }

    /** Returns how many bytes wait for the disk. */
    long unwrittenBytes() {
        return unwrittenBytes;
    }

    /** Returns whether the disk has no space for the next part of the journal. */
    boolean isFull() {
        return journal.isDiskFull();
    }

    @Override
    public void replaceJournal(FileLog.Snapshot snapshot) {
        try {
            journal.storeSnapshot(written, snapshot);
        } catch (IOException unwritable) {
            throw new UncheckedIOException(unwritable);
        }
    }

    // ------------------------------------------------------------------------------------------ snapshots for others

    @Override
    public void makeSnapshot(long confirmed, Consumer<ByteBuffer> result) {
        copies.execute(() -> {
            try {
                ByteBuffer snapshot = copyTo(outgoing, confirmed);
                loop.execute(() -> result.accept(snapshot));
            } catch (IOException | RuntimeException | OutOfMemoryError failure) {
                log.warn("Cannot create a snapshot for another node", failure);
                CompletableFuture.delayedExecutor(RETRY_SECONDS, TimeUnit.SECONDS, loop)
                        .execute(() -> result.accept(ByteBuffer.allocate(0)));
            }
        });
    }

    private ByteBuffer copyTo(Path file, long confirmed) throws IOException {
        NodeCopy copy = FileLog.copy(directory, NodeCopy::new);
        try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
            copy.writeForOthers(confirmed, out);
            out.flush();
            return read(file);
        } finally {
            // The content stays readable until the buffer is no longer used.
            Files.deleteIfExists(file);
        }
    }

    private static ByteBuffer read(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            return channel.map(FileChannel.MapMode.READ_ONLY, 0, channel.size());
        }
    }

    @Override
    public long receive(long offset, byte[] content) {
        try (FileChannel channel = FileChannel.open(incoming, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            if (offset == 0) {
                channel.truncate(0);
            }
            if (offset == channel.size()) {
                channel.write(ByteBuffer.wrap(content), offset);
            }
            return channel.size();
        } catch (IOException noSpace) {
            log.warn("This node cannot store the data of the cluster: {}", noSpace.toString());
            return -1;
        }
    }

    @Override
    public ByteBuffer received() {
        try {
            ByteBuffer content = read(incoming);
            Files.delete(incoming);
            return content;
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    /** Writes the last records, and releases the directory. <b>Blocks</b> until this is done. */
    void close() {
        journal.close();
    }
}
