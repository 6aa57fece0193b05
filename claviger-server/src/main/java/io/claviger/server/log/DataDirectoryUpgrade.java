package io.claviger.server.log;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Properties;

/**
 * Converts the data directory of a node from format 1 to format 2, so that a crash or a power loss at any step loses
 * nothing.
 *
 * <ol>
 *   <li>The legacy journal is read, and its converted copy is written durably into a subdirectory beside it.
 *   <li>{@code claviger.properties} gets the new format.
 *   <li>The legacy journal is deleted.
 * </ol>
 *
 * <p>The second step is the commit point. Before it, only the legacy journal counts: the former version can still use
 * the directory, and the next attempt discards the converted copy. After it, only the converted copy counts, and the
 * former version refuses the directory.
 */
public final class DataDirectoryUpgrade {
    static final String LEGACY_FORMAT = "1";

    /** The files of a node of format 1, in the directory of its journal. */
    private static final List<String> LEGACY_FILES = List.of(
            DiskSpacePreallocator.RESERVE,
            WriteAheadLog.LOG,
            WriteAheadLog.SNAPSHOT,
            "incoming",
            "outgoing",
            "lock",
            "claviger.properties");

    private final Disk disk;
    private final int segmentBytes;
    private final Path directory;
    private final Path legacy;
    private final Path converted;

    /** Gets the content of the legacy journal, and then writes it in the new format. */
    public interface JournalConverter extends ReplicatedLog.ReplayTarget {
        /** Writes all files of the new format. */
        void writeTo(DataDirectoryUpgrade target) throws IOException;
    }

    DataDirectoryUpgrade(Disk disk, int segmentBytes, Path converted) {
        this.disk = disk;
        this.segmentBytes = segmentBytes;
        this.converted = converted;
        this.legacy = parent(converted);
        this.directory = parent(legacy);
    }

    /**
     * Converts a directory of format 1, or completes an interrupted conversion. The caller has locked the directory.
     *
     * @param converted the directory for the new files, in {@link NodeDataDirectory#log}
     * @return false if there was nothing to convert
     * @throws DamagedLogException if the legacy journal is damaged
     * @throws UserFacingIOException if the converted copy cannot be written
     */
    public static boolean run(Path converted, JournalConverter converter) throws IOException {
        return new DataDirectoryUpgrade(new LocalDisk(), WriteAheadLog.SEGMENT_BYTES, converted.toAbsolutePath())
                .run(converter);
    }

    boolean run(JournalConverter converter) throws IOException {
        Properties known = DataDirectoryFormat.properties(disk, directory);
        if (!known.containsKey("group")) {
            return false;
        }
        boolean isDue = LEGACY_FORMAT.equals(known.getProperty("format"));
        if (isDue) {
            read(converter);
            try {
                write(converter);
                DataDirectoryFormat.assignToNode(
                        disk,
                        directory,
                        known.getProperty("node"),
                        known.getProperty("peer"),
                        known.getProperty("group"));
            } catch (IOException unwritable) {
                throw new UserFacingIOException(
                        "cannot convert " + directory + " to the format of this version: " + unwritable.getMessage()
                                + ". No data is lost. Free some space or repair the disk, and start this node again.",
                        unwritable);
            }
        }
        deleteLegacyFiles();
        return isDue;
    }

    private void read(JournalConverter converter) throws IOException {
        if (!disk.list(legacy).containsAll(List.of(WriteAheadLog.LOG, WriteAheadLog.SNAPSHOT))) {
            return;
        }
        WalSegments segments = new WalSegments(disk, legacy.resolve(WriteAheadLog.LOG), segmentBytes);
        long snapshot = new SnapshotStore(disk, legacy.resolve(WriteAheadLog.SNAPSHOT), segments).restore(0, converter);
        // As at every start, this drops a torn block, and notices a missing segment.
        segments.openNewest().close();
        segments.replay(snapshot, converter);
    }

    private void write(JournalConverter converter) throws IOException {
        disk.deleteTree(converted);
        // The reserve has about the size of the converted copy. The former version would allocate it again.
        disk.delete(legacy.resolve(DiskSpacePreallocator.RESERVE));
        try {
            converter.writeTo(this);
        } catch (IOException | RuntimeException | Error failed) {
            // The disk may be full.
            disk.deleteTree(converted);
            throw failed;
        }
    }

    private void deleteLegacyFiles() throws IOException {
        List<String> names = disk.list(legacy);
        if (names.contains(String.valueOf(converted.getFileName()))
                && LEGACY_FILES.stream().anyMatch(names::contains)) {
            // An earlier process may have ended before it synced the new format.
            disk.syncDirectory(directory);
            for (String name : LEGACY_FILES) {
                disk.deleteTree(legacy.resolve(name));
            }
        }
    }

    /** Writes a file of the converted copy durably. */
    public void writeFile(Path file, WriteAheadLog.SnapshotContent content) throws IOException {
        disk.createDirectory(parent(file));
        disk.writeAtomically(parent(file), String.valueOf(file.getFileName()), channel -> {
            OutputStream out = new BufferedOutputStream(Channels.newOutputStream(channel));
            content.writeTo(out);
            out.flush();
        });
    }

    /** Writes the directory of a {@link WriteAheadLog} durably. Unlike a running log, this fails if the disk is full. */
    public void writeJournal(Path journal, Iterable<byte[]> records) throws IOException {
        disk.createDirectory(journal);
        DataDirectoryFormat.check(disk, journal, WriteAheadLog.LOG);
        disk.createDirectory(journal.resolve(WriteAheadLog.LOG));
        disk.createDirectory(journal.resolve(WriteAheadLog.SNAPSHOT));
        WalSegments segments = new WalSegments(disk, journal.resolve(WriteAheadLog.LOG), segmentBytes);
        WalSegmentWriter segment = segments.createNext();
        try {
            long index = 1;
            segments.begin(index);
            for (List<byte[]> block : blocks(records)) {
                if (segment.freeBytes() < WalBlockCodec.maxBytes(segmentBytes)) {
                    segment.seal(index);
                    segment.close();
                    segment = segments.createNext();
                    segments.begin(index);
                }
                segment.append(index, block);
                index += block.size();
            }
        } finally {
            segment.close();
        }
    }

    private List<List<byte[]>> blocks(Iterable<byte[]> records) {
        List<List<byte[]>> blocks = new ArrayList<>();
        int free = 0;
        for (byte[] record : records) {
            if (free < WalBlockCodec.size(record)) {
                blocks.add(new ArrayList<>());
                free = WalBlockCodec.maxBytes(segmentBytes) - WalBlockCodec.HEADER;
            }
            blocks.get(blocks.size() - 1).add(record);
            free -= WalBlockCodec.size(record);
        }
        return blocks;
    }

    private static Path parent(Path path) {
        return Objects.requireNonNull(path.getParent());
    }
}
