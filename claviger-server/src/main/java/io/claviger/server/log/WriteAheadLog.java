package io.claviger.server.log;

import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The write-ahead log (WAL) of a single server, in a directory that only this server uses.
 *
 * <p>A single thread writes all waiting entries as one block, calls fsync once, and applies the entries. A log without
 * new entries writes nothing.
 *
 * <p><b>Snapshots.</b> The log grows until the caller stores a snapshot. Another thread can do this while the log
 * continues:
 *
 * <pre>{@code
 * if (log.closedBytes() > 64 << 20) {
 *     long index = log.replayClosed(0, copy);
 *     log.storeSnapshot(index, copy::writeTo);
 * }
 * }</pre>
 *
 * <p><b>Recovery.</b> If a power loss interrupted the writing of a block, the block is dropped, because it was never
 * confirmed. All other damage causes a {@link DamagedLogException}.
 */
public final class WriteAheadLog implements ReplicatedLog {
    /** The length of a segment: 8 MiB. */
    static final int SEGMENT_BYTES = 8 << 20;

    /** The directory that ext4 and other file systems keep in their root. Only the administrator may read it. */
    static final String LOST_AND_FOUND = "lost+found";

    static final String LOG = "log";
    static final String SNAPSHOT = "snapshot";
    private static final Logger log = LoggerFactory.getLogger(WriteAheadLog.class);

    /** A state that can make a snapshot of itself. */
    public interface SnapshotSource extends ReplayTarget {
        /** Returns whether there is nothing for a snapshot yet. */
        boolean isEmpty();

        /** Writes a snapshot. */
        void writeTo(OutputStream out) throws IOException;
    }

    /** Writes a snapshot of a state. */
    @FunctionalInterface
    public interface SnapshotContent {
        void writeTo(OutputStream out) throws IOException;
    }

    private final Disk disk;
    private final Path directory;
    private final WalThreads threads;
    private final Closeable lock;
    private final WalSegments segments;
    private final SnapshotStore snapshots;
    private final AtomicBoolean closed = new AtomicBoolean();
    private volatile @Nullable DiskSpacePreallocator space;
    private volatile @Nullable WalGroupCommitWriter writer;

    /**
     * Locks a data directory. Creates the directory if it is missing.
     *
     * @throws IOException if another server uses the directory, or a newer version of Claviger wrote it
     */
    public static WriteAheadLog open(Path directory) throws IOException {
        return new WriteAheadLog(new LocalDisk(), directory, SEGMENT_BYTES, WalThreads.create());
    }

    /** Writes the first entries into the log of a new data directory. */
    @FunctionalInterface
    public interface LogInitializer {
        void initialize(WriteAheadLog log) throws IOException;
    }

    /**
     * Creates a data directory with a log. No server accepts the directory before it is complete.
     *
     * @param directory must be unused, see {@link #requireUnused}
     * @throws java.nio.file.FileSystemException if the directory is not empty, or cannot be written
     */
    public static void create(Path directory, LogInitializer initializer) throws IOException {
        Disk disk = new LocalDisk();
        requireUnused(directory);
        disk.createDirectory(directory);
        DataDirectoryFormat.beginRestore(disk, directory);
        try (WriteAheadLog log = new WriteAheadLog(disk, directory, SEGMENT_BYTES, WalThreads.create(), true)) {
            initializer.initialize(log);
        }
        LocalDisk.changeOwner(Files.getOwner(directory), directory);
        DataDirectoryFormat.complete(disk, directory);
    }

    /**
     * Checks that a directory is missing, empty, or the root of an empty file system.
     *
     * @throws java.nio.file.FileSystemException if it is not, or cannot be written
     */
    public static void requireUnused(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            if (!new LocalDisk().list(directory).stream().allMatch(LOST_AND_FOUND::equals)) {
                throw new DirectoryNotEmptyException(directory.toString());
            }
            if (!Files.isWritable(directory)) {
                throw new AccessDeniedException(directory.toString());
            }
        } else if (Files.exists(directory, LinkOption.NOFOLLOW_LINKS)) {
            throw new NotDirectoryException(directory.toString());
        }
    }

    WriteAheadLog(Disk disk, Path directory, int segmentBytes, WalThreads threads) throws IOException {
        this(disk, directory, segmentBytes, threads, false);
    }

    private WriteAheadLog(Disk disk, Path directory, int segmentBytes, WalThreads threads, boolean isIncomplete)
            throws IOException {
        this.disk = disk;
        this.directory = directory;
        this.threads = threads;
        disk.createDirectory(directory);
        lock = disk.lock(directory);
        try {
            if (!isIncomplete) {
                DataDirectoryFormat.check(disk, directory, LOG);
            }
            segments = new WalSegments(disk, subdirectory(LOG), segmentBytes);
            snapshots = new SnapshotStore(disk, subdirectory(SNAPSHOT), segments);
            // An earlier process may have ended before it synced the names of the subdirectories.
            disk.syncDirectory(directory);
        } catch (IOException | RuntimeException | Error failed) {
            lock.close();
            throw failed;
        }
    }

    /**
     * Reads the state from a data directory, even while a server uses it. Retries if that disturbs the reading.
     *
     * @param empty creates an empty state for each attempt
     */
    public static <T extends ReplayTarget> T copy(Path directory, Supplier<T> empty) throws IOException {
        return ReadOnlyWalView.read(directory, files -> {
            T copy = empty.get();
            files.replay(copy);
            return copy;
        });
    }

    static void read(Disk readOnly, Path directory, ReplayTarget target) throws IOException {
        WalSegments segments = new WalSegments(readOnly, directory.resolve(LOG), SEGMENT_BYTES);
        SnapshotStore snapshots = new SnapshotStore(readOnly, directory.resolve(SNAPSHOT), segments);
        segments.replay(snapshots.restore(0, target), target, true);
    }

    private Path subdirectory(String name) throws IOException {
        Path path = directory.resolve(name);
        disk.createDirectory(path);
        disk.syncDirectory(path);
        return path;
    }

    @Override
    public void start(Replica replica) throws IOException {
        long begin = System.nanoTime();
        long snapshot = snapshots.restore(0, replica);
        if (segments.isEmpty() && snapshot == 0 && !disk.list(directory).contains(DiskSpacePreallocator.RESERVE)) {
            segments.createNext().close();
            segments.begin(1);
        }
        WalSegmentWriter newest = segments.openNewest();
        long last;
        try {
            last = segments.replay(snapshot, replica);
        } catch (IOException | RuntimeException | Error failed) {
            newest.close();
            throw failed;
        }
        space = new DiskSpacePreallocator(disk, directory, segments, snapshots, replica, threads);
        writer = new WalGroupCommitWriter(segments, space, replica, threads.writer(), newest, last);
        space.check();
        log.info(
                "{}: recovered {} entries behind snapshot {} in {} ms",
                directory,
                last - snapshot,
                snapshot,
                TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin));
    }

    /** Marks the directory with the newest format, durably. Call it before appending what older versions cannot read. */
    public void upgradeFormat() throws IOException {
        DataDirectoryFormat.upgradeSingleServer(disk, directory);
    }

    @Override
    public CompletionStage<Void> append(byte[] entry) {
        if (entry.length > MAX_ENTRY_BYTES) {
            throw new IllegalArgumentException("an entry of " + entry.length + " bytes; at most " + MAX_ENTRY_BYTES);
        }
        return started(writer).append(entry);
    }

    /** Returns whether this log accepts entries. */
    boolean acceptsEntries() {
        return writer != null && writer.isOpen();
    }

    /** Returns how many bytes of the log the next snapshot can replace. The newest segment does not count. */
    public long closedBytes() {
        return segments.closedBytes(snapshots.newest());
    }

    /** Returns whether the disk has no space for the next segment. */
    public boolean isDiskFull() {
        return space != null && space.isFull();
    }

    /**
     * Updates a copy of the state with all entries except those of the newest segment. Restores the newest snapshot
     * first if it is newer than the copy. Blocks the caller, but not the log. Only one thread may make snapshots.
     *
     * @param applied the index of the last entry that the copy contains, or 0 for an empty copy
     * @return the index of the last entry that the copy contains after the call
     */
    public long replayClosed(long applied, ReplayTarget copy) throws IOException {
        return segments.replayClosed(snapshots.restore(applied, copy), copy);
    }

    /**
     * Stores a snapshot durably, and then deletes the files that it replaces. Blocks the caller, but not the log.
     *
     * @param index the index of the last entry that the snapshot contains
     * @param snapshot writes the snapshot. It is called again if the disk was full and the log could free some space
     */
    public synchronized void storeSnapshot(long index, SnapshotContent snapshot) throws IOException {
        DiskSpacePreallocator available = space();
        if (closed.get()) {
            throw new IOException("the log is closed");
        }
        available.writeWithReserve(() -> snapshots.store(index, snapshot));
    }

    WalSegments segments() {
        return segments;
    }

    DiskSpacePreallocator space() {
        return started(space);
    }

    @Override
    public void close() {
        if (closed.getAndSet(true)) {
            return;
        }
        if (writer != null) {
            writer.refuse(new RejectedExecutionException("the log is closed"));
        }
        if (!threads.close()) {
            log.error("{}: the log does not end. The directory stays locked until this process ends.", directory);
            return;
        }
        releaseDirectory();
    }

    /**
     * Closes the files and unlocks the directory, so that another server may use it. Waits for a snapshot that is being
     * stored.
     */
    private synchronized void releaseDirectory() {
        try (lock) {
            if (writer != null && space != null) {
                writer.close();
                space.close();
            }
        } catch (IOException failed) {
            log.warn("{}: cannot close the log", directory, failed);
        }
    }

    private static <T> T started(@Nullable T part) {
        return Objects.requireNonNull(part, "start() comes first");
    }
}
