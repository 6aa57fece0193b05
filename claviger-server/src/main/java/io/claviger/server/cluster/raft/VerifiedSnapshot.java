package io.claviger.server.cluster.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.alipay.sofa.jraft.entity.LocalFileMetaOutter.LocalFileMeta;
import com.alipay.sofa.jraft.entity.LocalStorageOutter.LocalSnapshotPbMeta;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.storage.snapshot.Snapshot;
import com.alipay.sofa.jraft.storage.snapshot.local.LocalSnapshotMetaTable;
import io.claviger.engine.CorruptDataException;
import io.claviger.engine.LockMachine;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.Checksum;

/**
 * The directory of a snapshot whose files are intact and belong together.
 *
 * <pre>
 * snapshot_INDEX/
 *   state                  the engine
 *   label                  the format, the index, the term, the members, and the length and checksum of the state
 *   __raft_snapshot_meta   JRaft's description: the index, the term, the members, and the files with their checksums
 * </pre>
 *
 * <p>The description has no checksum, and the state does not name its index. The label ties them together. Snapshots
 * of 0.1.0 have no label.
 */
record VerifiedSnapshot(Path directory, LocalSnapshotMetaTable description) {
    static final String LABEL = "label";

    private static final int LABEL_FORMAT = 1;

    /** The description and the label are much shorter. */
    private static final int MAX_SHORT_BYTES = 1 << 20;

    private static final String PREFIX = Snapshot.JRAFT_SNAPSHOT_PREFIX;

    /** Returns the directories of the snapshots in a directory, the newest first. */
    static List<Path> allIn(Path snapshots) throws IOException {
        if (!Files.exists(snapshots)) {
            return List.of();
        }
        try (Stream<Path> all = Files.list(snapshots)) {
            return all.filter(VerifiedSnapshot::hasFinalName)
                    .sorted(Comparator.comparingLong(VerifiedSnapshot::indexInName)
                            .reversed())
                    .toList();
        }
    }

    private static boolean hasFinalName(Path directory) {
        return String.valueOf(directory.getFileName()).matches(PREFIX + "\\d{1,18}");
    }

    private static long indexInName(Path directory) {
        return Long.parseLong(String.valueOf(directory.getFileName()).substring(PREFIX.length()));
    }

    /**
     * Reads all files of a snapshot. <b>Blocks.</b>
     *
     * @throws CorruptDataException if a file is damaged, or does not fit the others
     * @throws IOException if a file is missing or cannot be read
     */
    static VerifiedSnapshot check(Path directory) throws IOException {
        VerifiedSnapshot snapshot =
                new VerifiedSnapshot(directory, describe(directory.resolve(Snapshot.JRAFT_SNAPSHOT_META_FILE)));
        if (hasFinalName(directory) && indexInName(directory) != snapshot.index()) {
            throw damaged(directory, "it contains the snapshot of entry " + snapshot.index());
        }
        for (String name : snapshot.description.listFiles()) {
            LocalFileMeta listed = snapshot.description.getFileMeta(name);
            String found = checksum(directory.resolve(name));
            if (listed.hasChecksum() && !listed.getChecksum().equals(found)) {
                throw damaged(directory.resolve(name), "the checksum is wrong");
            }
        }
        snapshot.checkState();
        return snapshot;
    }

    private void checkState() throws IOException {
        Path label = directory.resolve(LABEL);
        if (Files.exists(label)) {
            if (!Arrays.equals(readShort(label), label(directory, meta()))) {
                throw damaged(directory, "its state, its label and its description do not belong together");
            }
            return;
        }
        try {
            LockMachine.checkSnapshot(state());
        } catch (CorruptDataException unusable) {
            throw damaged(directory.resolve(RaftStateMachine.STATE_FILE), String.valueOf(unusable.getMessage()));
        }
    }

    /**
     * Reads what JRaft's {@code ProtoBufFile} writes. That class would allocate whatever a damaged length specifies,
     * and does not distinguish a missing file from a damaged one.
     */
    private static LocalSnapshotMetaTable describe(Path file) throws IOException {
        ByteBuffer encoded = ByteBuffer.wrap(readShort(file));
        LocalSnapshotMetaTable table = new LocalSnapshotMetaTable(new RaftOptions());
        boolean isRead;
        try {
            byte[] type = LocalSnapshotPbMeta.getDescriptor().getFullName().getBytes(UTF_8);
            isRead = encoded.getInt() == type.length
                    && encoded.slice(Integer.BYTES, type.length).equals(ByteBuffer.wrap(type))
                    && encoded.position(Integer.BYTES + type.length).getInt() == encoded.remaining()
                    // Parsed here first, because JRaft would log a failure.
                    && table.loadFromIoBufferAsRemote(ByteBuffer.wrap(
                            LocalSnapshotPbMeta.parseFrom(encoded).toByteArray()));
        } catch (IOException | RuntimeException malformed) {
            isRead = false;
        }
        if (!isRead || !table.hasMeta() || table.getFileMeta(RaftStateMachine.STATE_FILE) == null) {
            throw damaged(file, "it does not describe a snapshot");
        }
        if (!table.listFiles().stream().allMatch(name -> name.matches("\\w+"))) {
            throw damaged(file, "the name of a file is invalid");
        }
        return table;
    }

    private static byte[] readShort(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return in.readNBytes(MAX_SHORT_BYTES);
        }
    }

    private static CorruptDataException damaged(Path file, String reason) {
        return new CorruptDataException(file + " is damaged: " + reason);
    }

    /** Returns the label for the state in a directory. */
    static byte[] label(Path directory, SnapshotMeta meta) throws IOException {
        Path state = directory.resolve(RaftStateMachine.STATE_FILE);
        // The state ends with its own CRC-32C, so that of the whole file can have only 65,536 values.
        return String.join(
                        "\n",
                        "format " + LABEL_FORMAT,
                        "index " + meta.getLastIncludedIndex(),
                        "term " + meta.getLastIncludedTerm(),
                        "members " + String.join(",", meta.getPeersList()),
                        "former-members " + String.join(",", meta.getOldPeersList()),
                        "state-bytes " + Files.size(state),
                        "state-crc32 " + checksum(state, new CRC32()),
                        "")
                .getBytes(UTF_8);
    }

    /** Returns the checksum of a file for the description. */
    static String checksum(Path file) throws IOException {
        return checksum(file, new CRC32C());
    }

    private static String checksum(Path file, Checksum kind) throws IOException {
        try (CheckedInputStream in = new CheckedInputStream(Files.newInputStream(file), kind)) {
            in.transferTo(OutputStream.nullOutputStream());
            return Long.toHexString(kind.getValue());
        }
    }

    SnapshotMeta meta() {
        return description.getMeta();
    }

    /** Returns the index of the last entry in the state. */
    long index() {
        return meta().getLastIncludedIndex();
    }

    /** Returns the state. It is outside the heap. */
    ByteBuffer state() throws IOException {
        try (FileChannel file = FileChannel.open(directory.resolve(RaftStateMachine.STATE_FILE))) {
            return file.map(FileChannel.MapMode.READ_ONLY, 0, file.size());
        }
    }
}
