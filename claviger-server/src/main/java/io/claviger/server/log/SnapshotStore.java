package io.claviger.server.log;

import io.claviger.server.log.ReplicatedLog.ReplayTarget;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.NavigableSet;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores and restores the snapshots of a write-ahead log. The name of a file is the index of the last entry that its
 * snapshot contains. The file begins with a CRC-32C of this index and of the snapshot, in 8 bytes.
 *
 * <p>The newest two snapshots are kept, and so are the segments after the older one. So the log survives the damage of
 * one snapshot. Only one thread at a time may store or restore a snapshot.
 */
final class SnapshotStore {
    private static final Logger log = LoggerFactory.getLogger(SnapshotStore.class);

    private final Disk disk;
    private final Path directory;
    private final WalSegments segments;

    /** The indices of the snapshots, without those that are known to be damaged. */
    private final NavigableSet<Long> indices;

    SnapshotStore(Disk disk, Path directory, WalSegments segments) throws IOException {
        this.disk = disk;
        this.directory = directory;
        this.segments = segments;
        this.indices = disk.listNumbers(directory);
        deleteOthers();
    }

    /** Returns the index of the newest snapshot, or 0 if there is none. */
    long newest() {
        Long newest = indices.floor(Long.MAX_VALUE);
        return newest == null ? 0 : newest;
    }

    /** Returns the length of the newest snapshot on disk, or 0 if there is none. */
    long newestBytes() throws IOException {
        long newest = newest();
        if (newest == 0) {
            return 0;
        }
        try (SeekableByteChannel file = open(newest)) {
            return file.size();
        }
    }

    /**
     * Restores the newest intact snapshot after an index.
     *
     * @return the index of the snapshot, or {@code after} if there is none
     * @throws DamagedLogException if a snapshot is damaged and the entries that could replace it are deleted
     */
    long restore(long after, ReplayTarget target) throws IOException {
        for (long index = newest(); index > after; index = newest()) {
            if (isIntact(index)) {
                target.restore(index, disk.read(file(index)).position(Long.BYTES));
                return index;
            }
            indices.remove(index);
            if (!segments.reachBackTo(Math.max(after, newest()))) {
                throw new DamagedLogException(file(index), 0, "the checksum is wrong, and there is no older snapshot");
            }
            log.warn("{} is damaged: the checksum is wrong. Rebuilding the state from older data.", file(index));
        }
        return after;
    }

    /** Stores a snapshot durably, and then deletes the files that are no longer needed. */
    void store(long index, WriteAheadLog.SnapshotContent snapshot) throws IOException {
        disk.writeAtomically(directory, Long.toString(index), file -> {
            CRC32C checksum = checksum(index);
            file.position(Long.BYTES);
            OutputStream out = Channels.newOutputStream(file);
            OutputStream buffer = new BufferedOutputStream(new CheckedOutputStream(out, checksum));
            snapshot.writeTo(buffer);
            buffer.flush();
            file.position(0);
            out.write(
                    ByteBuffer.allocate(Long.BYTES).putLong(checksum.getValue()).array());
        });
        indices.add(index);
        Long older = indices.lower(newest());
        if (older != null) {
            indices.headSet(older).clear();
            segments.deleteUpTo(older);
        }
        deleteOthers();
    }

    private boolean isIntact(long index) throws IOException {
        try (DataInputStream in = new DataInputStream(new BufferedInputStream(Channels.newInputStream(open(index))))) {
            long expected = in.readLong();
            CheckedInputStream content = new CheckedInputStream(in, checksum(index));
            content.transferTo(OutputStream.nullOutputStream());
            return content.getChecksum().getValue() == expected;
        } catch (EOFException truncated) {
            return false;
        }
    }

    private static CRC32C checksum(long index) {
        CRC32C checksum = new CRC32C();
        checksum.update(ByteBuffer.allocate(Long.BYTES).putLong(index).flip());
        return checksum;
    }

    /** Deletes old, damaged and incomplete snapshots. */
    private void deleteOthers() throws IOException {
        for (String name : disk.list(directory)) {
            String index = name.replace(Disk.PARTIAL_SUFFIX, "");
            if (Disk.isNumber(index) && !(name.equals(index) && indices.contains(Long.valueOf(index)))) {
                disk.delete(directory.resolve(name));
            }
        }
    }

    private SeekableByteChannel open(long index) throws IOException {
        return disk.open(file(index), StandardOpenOption.READ);
    }

    private Path file(long index) {
        return directory.resolve(Long.toString(index));
    }
}
