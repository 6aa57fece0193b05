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
 *   <li>The former journal is read, and its translation is written durably into a subdirectory beside it.
 *   <li>{@code claviger.properties} gets the new format.
 *   <li>The former journal is deleted.
 * </ol>
 *
 * <p>The second step decides. Before it, only the former journal counts: the former version can still use the directory,
 * and the next attempt discards the translation. After it, only the translation counts, and the former version refuses
 * the directory.
 */
public final class NodeUpgrade {
    static final String FORMER_FORMAT = "1";

    /** The files of a node of format 1, in the directory of its journal. */
    private static final List<String> FORMER_FILES = List.of(
            DiskSpace.RESERVE, FileLog.LOG, FileLog.SNAPSHOT, "incoming", "outgoing", "lock", "claviger.properties");

    private final Disk disk;
    private final int segmentBytes;
    private final Path directory;
    private final Path former;
    private final Path translated;

    /** Gets the content of the former journal, and then writes it in the new format. */
    public interface Translation extends ReplicatedLog.State {
        /** Writes all files of the new format. */
        void writeTo(NodeUpgrade target) throws IOException;
    }

    NodeUpgrade(Disk disk, int segmentBytes, Path translated) {
        this.disk = disk;
        this.segmentBytes = segmentBytes;
        this.translated = translated;
        this.former = parent(translated);
        this.directory = parent(former);
    }

    /**
     * Converts a directory of format 1, or completes an interrupted conversion. The caller has locked the directory.
     *
     * @param translated the directory for the new files, in {@link ClusterDirectory#log}
     * @return false if there was nothing to translate
     * @throws DamagedLogException if the former journal is damaged
     * @throws ExplainedException if the translation cannot be written
     */
    public static boolean run(Path translated, Translation translation) throws IOException {
        return new NodeUpgrade(new LocalDisk(), FileLog.SEGMENT_BYTES, translated.toAbsolutePath()).run(translation);
    }

    boolean run(Translation translation) throws IOException {
        Properties known = DirectoryFormat.properties(disk, directory);
        if (!known.containsKey("group")) {
            return false;
        }
        boolean isDue = FORMER_FORMAT.equals(known.getProperty("format"));
        if (isDue) {
            read(translation);
            try {
                write(translation);
                DirectoryFormat.giveToNode(
                        disk,
                        directory,
                        known.getProperty("node"),
                        known.getProperty("peer"),
                        known.getProperty("group"));
            } catch (IOException unwritable) {
                throw new ExplainedException(
                        "cannot convert " + directory + " to the format of this version: " + unwritable.getMessage()
                                + ". No data is lost. Free some space or repair the disk, and start this node again.",
                        unwritable);
            }
        }
        deleteFormerFiles();
        return isDue;
    }

    private void read(Translation translation) throws IOException {
        if (!disk.list(former).containsAll(List.of(FileLog.LOG, FileLog.SNAPSHOT))) {
            return;
        }
        Segments segments = new Segments(disk, former.resolve(FileLog.LOG), segmentBytes);
        long snapshot = new Snapshots(disk, former.resolve(FileLog.SNAPSHOT), segments).restore(0, translation);
        // As at every start, this drops a torn block, and notices a missing segment.
        segments.openNewest().close();
        segments.replay(snapshot, translation);
    }

    private void write(Translation translation) throws IOException {
        disk.deleteTree(translated);
        // The reserve has about the size of the translation. The former version would allocate it again.
        disk.delete(former.resolve(DiskSpace.RESERVE));
        try {
            translation.writeTo(this);
        } catch (IOException | RuntimeException | Error failed) {
            // The disk may be full.
            disk.deleteTree(translated);
            throw failed;
        }
    }

    private void deleteFormerFiles() throws IOException {
        List<String> names = disk.list(former);
        if (names.contains(String.valueOf(translated.getFileName()))
                && FORMER_FILES.stream().anyMatch(names::contains)) {
            // An earlier process may have ended before it synced the new format.
            disk.syncDirectory(directory);
            for (String name : FORMER_FILES) {
                disk.deleteTree(former.resolve(name));
            }
        }
    }

    /** Writes a file of the translation durably. */
    public void writeFile(Path file, FileLog.Snapshot content) throws IOException {
        disk.createDirectory(parent(file));
        disk.writeAtomically(parent(file), String.valueOf(file.getFileName()), channel -> {
            OutputStream out = new BufferedOutputStream(Channels.newOutputStream(channel));
            content.writeTo(out);
            out.flush();
        });
    }

    /** Writes the directory of a {@link FileLog} durably. Unlike a running log, this fails if the disk is full. */
    public void writeJournal(Path journal, Iterable<byte[]> records) throws IOException {
        disk.createDirectory(journal);
        DirectoryFormat.check(disk, journal, FileLog.LOG);
        disk.createDirectory(journal.resolve(FileLog.LOG));
        disk.createDirectory(journal.resolve(FileLog.SNAPSHOT));
        Segments segments = new Segments(disk, journal.resolve(FileLog.LOG), segmentBytes);
        SegmentWriter segment = segments.createNext();
        try {
            long index = 1;
            segments.begin(index);
            for (List<byte[]> block : blocks(records)) {
                if (segment.freeBytes() < BlockFormat.maxBytes(segmentBytes)) {
                    segment.end(index);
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
            if (free < BlockFormat.size(record)) {
                blocks.add(new ArrayList<>());
                free = BlockFormat.maxBytes(segmentBytes) - BlockFormat.HEADER;
            }
            blocks.get(blocks.size() - 1).add(record);
            free -= BlockFormat.size(record);
        }
        return blocks;
    }

    private static Path parent(Path path) {
        return Objects.requireNonNull(path.getParent());
    }
}
