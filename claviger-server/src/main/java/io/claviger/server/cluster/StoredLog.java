package io.claviger.server.cluster;

import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.storage.snapshot.Snapshot;
import com.alipay.sofa.jraft.storage.snapshot.local.LocalSnapshotMetaTable;
import io.claviger.engine.CorruptDataException;
import io.claviger.server.durable.StateCopy;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The content of a node's files, read without starting the node.
 *
 * @param state the state after the entry {@code base}
 * @param entries the stored entries, confirmed or not. They may begin before {@code base}
 */
record StoredLog(StateCopy state, LogId base, List<LogEntry> entries) {

    /**
     * Reads the files of JRaft, even while a node writes them. Changes no file.
     *
     * @throws NoSuchFileException also if the node has just replaced its snapshot
     */
    static StoredLog read(Path files) throws IOException {
        // The entries first: a node deletes them only after it has stored the snapshot that replaces them.
        List<LogEntry> entries = JournalStorage.entriesIn(files.resolve("journal"));
        StateCopy state = new StateCopy();
        Optional<Path> snapshot = newestSnapshot(files.resolve("snapshot"));
        if (snapshot.isEmpty()) {
            return new StoredLog(state, new LogId(0, 0), entries);
        }
        SnapshotMeta meta = describe(snapshot.get().resolve(Snapshot.JRAFT_SNAPSHOT_META_FILE));
        try (FileChannel file = FileChannel.open(snapshot.get().resolve(NodeMachine.FILE))) {
            state.restore(meta.getLastIncludedIndex(), file.map(FileChannel.MapMode.READ_ONLY, 0, file.size()));
        }
        return new StoredLog(state, new LogId(meta.getLastIncludedIndex(), meta.getLastIncludedTerm()), entries);
    }

    private static Optional<Path> newestSnapshot(Path snapshots) throws IOException {
        if (!Files.exists(snapshots)) {
            return Optional.empty();
        }
        String prefix = Snapshot.JRAFT_SNAPSHOT_PREFIX;
        try (Stream<Path> all = Files.list(snapshots)) {
            return all.map(path -> String.valueOf(path.getFileName()))
                    .filter(name -> name.matches(prefix + "\\d{1,18}"))
                    .max(Comparator.comparingLong(name -> Long.parseLong(name.substring(prefix.length()))))
                    .map(snapshots::resolve);
        }
    }

    private static SnapshotMeta describe(Path file) throws IOException {
        LocalSnapshotMetaTable table = new LocalSnapshotMetaTable(new RaftOptions());
        try {
            if (Files.exists(file) && table.loadFromFile(file.toString()) && table.hasMeta()) {
                return table.getMeta();
            }
        } catch (IOException | RuntimeException unreadable) {
            if (Files.exists(file)) {
                throw new CorruptDataException(file + " cannot be read: " + unreadable.getMessage());
            }
        }
        throw new NoSuchFileException(file.toString());
    }

    /** Applies the entries to the state. Returns the id of the last one. Must be called only once. */
    LogId replay() {
        LogId last = base;
        for (LogEntry entry : entries) {
            LogId id = entry.getId();
            if (id.getIndex() == base.getIndex() && id.getTerm() != base.getTerm()) {
                // A leader's snapshot has replaced these entries, and the node has not deleted them yet.
                break;
            }
            if (id.getIndex() > last.getIndex() + 1) {
                throw new CorruptDataException("entry " + (last.getIndex() + 1) + " is missing");
            }
            if (id.getIndex() > last.getIndex()) {
                if (entry.getType() == EntryType.ENTRY_TYPE_DATA) {
                    state.apply(id.getIndex(), JournalStorage.bytes(entry.getData()));
                }
                last = id;
            }
        }
        return last;
    }
}
