package io.claviger.server.log;

import io.claviger.server.log.ReplicatedLog.ReplayTarget;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;

/**
 * The WAL segments on disk, in the order of their entries. The name of a segment is the index of its first entry. All
 * segments except the newest one are closed, which means that they no longer change. Safe for use by several threads.
 */
final class WalSegments {
    private final Disk disk;
    private final Path directory;
    private final int segmentBytes;
    private final NavigableSet<Long> firstIndices;
    private final WalEntryReader entries;

    WalSegments(Disk disk, Path directory, int segmentBytes) throws IOException {
        this.disk = disk;
        this.directory = directory;
        this.segmentBytes = segmentBytes;
        this.firstIndices = disk.listNumbers(directory);
        this.entries = new WalEntryReader(disk, segmentBytes);
    }

    int segmentBytes() {
        return segmentBytes;
    }

    boolean isEmpty() {
        return firstIndices.isEmpty();
    }

    /** Returns whether all entries after an index are still on disk. */
    boolean reachBackTo(long after) {
        return firstIndices.floor(after + 1) != null;
    }

    /** Returns the total length of the closed segments that contain entries after an index. */
    long closedBytes(long after) {
        Long first = firstIndices.floor(after + 1);
        return first == null ? 0 : (firstIndices.tailSet(first).size() - 1L) * segmentBytes;
    }

    /** Returns how many segments are closed. */
    int closedCount() {
        return firstIndices.size() - 1;
    }

    /** Returns a durable entry, and some of those after it. */
    List<byte[]> readFrom(long index) throws IOException {
        Long first = firstIndices.floor(index);
        if (first == null) {
            throw missing(index);
        }
        return entries.readFrom(file(first), index);
    }

    /** Opens the newest segment for more entries, as {@link WalSegmentReader#openForAppend} describes. */
    WalSegmentWriter openNewest() throws IOException {
        if (isEmpty()) {
            throw missing(1);
        }
        return read(firstIndices.last()).openForAppend(disk);
    }

    /** Creates the segment that {@link #begin} will use. */
    WalSegmentWriter createNext() throws IOException {
        return WalSegmentWriter.create(disk, next(), segmentBytes);
    }

    /** Makes the created segment the newest one. */
    void begin(long firstIndex) throws IOException {
        disk.rename(next(), file(firstIndex));
        disk.syncDirectory(directory);
        firstIndices.add(firstIndex);
    }

    /** Passes all entries after an index to a state. Returns the index of the last entry. */
    long replay(long after, ReplayTarget target) throws IOException {
        return replay(after, target, false);
    }

    /**
     * Passes all entries after an index to a state. Returns the index of the last entry.
     *
     * @param growing whether a server may be writing to the newest segment now
     */
    long replay(long after, ReplayTarget target, boolean growing) throws IOException {
        long index = replay(after, target, Long.MAX_VALUE, growing);
        if (index < after) {
            throw missing(index + 1);
        }
        return index;
    }

    /** Does the same as {@link #replay}, but without the entries of the newest segment. */
    long replayClosed(long after, ReplayTarget target) throws IOException {
        return Math.max(after, replay(after, target, firstIndices.last(), false));
    }

    private long replay(long after, ReplayTarget target, long until, boolean growing) throws IOException {
        Long first = firstIndices.floor(after + 1);
        if (first == null) {
            throw missing(after + 1);
        }
        long index = first - 1;
        for (long next : firstIndices.subSet(first, Math.max(first, until))) {
            if (next != index + 1) {
                throw missing(index + 1);
            }
            WalSegmentReader segment = read(next);
            // A server can overtake the reader, which then finds whole blocks after a gap. Unlike damage, that gap
            // closes.
            boolean isBeingWritten = growing
                    && next == firstIndices.last()
                    && segment.hasTrailingBytes()
                    && (segment.isTorn() || read(next).hasMoreBlocksThan(segment));
            index = segment.replay(next, after, target, isBeingWritten);
        }
        return index;
    }

    /** Deletes the segments that contain only entries up to an index. The newest segment always remains. */
    void deleteUpTo(long index) throws IOException {
        Long kept = firstIndices.floor(index + 1);
        if (kept != null) {
            for (Long first : firstIndices.headSet(kept)) {
                disk.delete(file(first));
                firstIndices.remove(first);
            }
        }
    }

    private WalSegmentReader read(long firstIndex) throws IOException {
        return WalSegmentReader.read(disk, file(firstIndex), segmentBytes);
    }

    private Path file(long firstIndex) {
        return directory.resolve(Long.toString(firstIndex));
    }

    private Path next() {
        return directory.resolve("next");
    }

    private DamagedLogException missing(long index) {
        return new DamagedLogException(file(index), 0, "the segment with entry " + index + " is missing");
    }
}
