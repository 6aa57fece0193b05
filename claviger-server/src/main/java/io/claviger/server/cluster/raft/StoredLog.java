package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import io.claviger.engine.CorruptDataException;
import io.claviger.server.durable.StateCopy;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;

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
        List<Path> snapshots = StoredSnapshot.allIn(files.resolve("snapshot"));
        if (snapshots.isEmpty()) {
            return new StoredLog(state, new LogId(0, 0), entries);
        }
        StoredSnapshot newest = StoredSnapshot.check(snapshots.get(0));
        state.restore(newest.index(), newest.state());
        return new StoredLog(state, new LogId(newest.index(), newest.meta().getLastIncludedTerm()), entries);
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
