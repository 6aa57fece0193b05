package io.claviger.server.log;

import io.claviger.server.log.ReplicatedLog.Replica;
import java.io.IOException;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Allocates disk space before the log needs it, for the next WAL segment and for the file {@code reserve}.
 *
 * <p>If there is no space for the next segment, the reserve shrinks to make space. From then on the disk counts as
 * full, until the reserve has its full size again. So a server with a full disk can still renew and release locks. It
 * can also store a snapshot, after which old segments are deleted.
 */
final class DiskSpacePreallocator {
    /** The name of the file that keeps space free. A directory that contains it has had a log. */
    static final String RESERVE = "reserve";

    private static final Logger log = LoggerFactory.getLogger(DiskSpacePreallocator.class);

    private final Disk disk;
    private final Path directory;
    private final Path reserve;
    private final WalSegments segments;
    private final SnapshotStore snapshots;
    private final Replica replica;
    private final WalThreads threads;
    private volatile CompletableFuture<WalSegmentWriter> next = new CompletableFuture<>();
    private volatile long externalSnapshotBytes;

    // Only the thread that allocates disk space writes this field.
    private volatile boolean full;

    // Only that thread uses this field.
    private boolean retrying;

    DiskSpacePreallocator(
            Disk disk,
            Path directory,
            WalSegments segments,
            SnapshotStore snapshots,
            Replica replica,
            WalThreads threads) {
        this.disk = disk;
        this.directory = directory;
        this.reserve = directory.resolve(RESERVE);
        this.segments = segments;
        this.snapshots = snapshots;
        this.replica = replica;
        this.threads = threads;
    }

    /** Returns the next segment. The future completes when the segment is on disk. */
    CompletableFuture<WalSegmentWriter> next() {
        return next;
    }

    /** Starts to allocate another segment, because the log now uses the last one. */
    void nextTaken() {
        next = new CompletableFuture<>();
        check();
    }

    /** Allocates missing space in the background. */
    void check() {
        threads.space().execute(this::allocate);
    }

    boolean isFull() {
        return full;
    }

    /** Keeps space for a snapshot that is stored outside the log, too. */
    void reserveFor(long snapshotBytes) {
        externalSnapshotBytes = snapshotBytes;
        check();
    }

    /** Writes a snapshot. If that fails, frees the reserve, and retries once. */
    void writeWithReserve(RetryableWrite snapshot) throws IOException {
        try {
            snapshot.write();
        } catch (IOException noSpace) {
            if (!freeReserve()) {
                throw noSpace;
            }
            snapshot.write();
        } finally {
            check();
        }
    }

    /** Deletes the reserve. Returns false if it does not exist. */
    private synchronized boolean freeReserve() throws IOException {
        return disk.delete(reserve);
    }

    /** Closes the next segment. Called after the thread that allocates disk space has ended. */
    void close() throws IOException {
        if (next.isDone()) {
            next.join().close();
        }
    }

    private void allocate() {
        try {
            createNext();
            growReserve();
            report(null);
        } catch (IOException noSpace) {
            useReserve();
            report(noSpace);
            retryLater();
        }
    }

    private void createNext() throws IOException {
        if (!next.isDone()) {
            next.complete(segments.createNext());
        }
    }

    private synchronized void growReserve() throws IOException {
        long needed = segments.segmentBytes() + snapshotBytes();
        try (SeekableByteChannel file = openReserve()) {
            long size = file.size();
            try {
                Disk.extend(file, needed);
                disk.sync(file);
            } catch (IOException noSpace) {
                file.truncate(size);
                throw noSpace;
            }
        }
    }

    /** Uses a part of the reserve for the next segment, and keeps the rest for a snapshot. */
    private void useReserve() {
        try {
            if (!next.isDone()) {
                shrinkReserve();
                createNext();
            }
        } catch (IOException noSpace) {
            log.warn("{}: the reserve is used up ({}). The log waits for space.", directory, noSpace.toString());
        }
    }

    /** Frees space for one segment. The reserve got its size when the log was shorter, so this starts from its present size. */
    private synchronized void shrinkReserve() throws IOException {
        long minSize = newestBytes() + segments.segmentBytes();
        try (SeekableByteChannel file = openReserve()) {
            long smaller = Math.max(minSize, file.size() - segments.segmentBytes());
            if (file.size() > smaller) {
                file.truncate(smaller);
            }
        }
    }

    private SeekableByteChannel openReserve() throws IOException {
        return disk.open(reserve, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    }

    /** Returns the longest possible length of the next snapshot: the newest one, and all entries since. */
    private long snapshotBytes() throws IOException {
        return newestBytes() + segments.closedBytes(snapshots.newest()) + segments.segmentBytes();
    }

    private long newestBytes() throws IOException {
        return snapshots.newestBytes() + externalSnapshotBytes;
    }

    private void report(@Nullable IOException noSpace) {
        if (full == (noSpace != null)) {
            return;
        }
        full = noSpace != null;
        if (noSpace != null) {
            log.warn("{}: no disk space for the log ({}). Free some space.", directory, noSpace.toString());
        } else {
            log.info("{}: there is disk space again", directory);
        }
        replica.diskFull(full);
    }

    private void retryLater() {
        if (!retrying) {
            retrying = true;
            threads.delayed().execute(() -> {
                retrying = false;
                allocate();
            });
        }
    }
}
