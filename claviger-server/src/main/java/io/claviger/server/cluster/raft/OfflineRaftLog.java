package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import io.claviger.engine.CorruptDataException;
import io.claviger.server.durable.ReplayedState;
import io.claviger.server.log.ReadOnlyWalView;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.AbstractList;
import java.util.List;
import java.util.Objects;

/**
 * The snapshot and the log entries of a node, read from its files without starting the node.
 *
 * @param state the state after the entry {@code base}
 * @param entries the stored entries, committed or not. They may begin before {@code base}
 */
record OfflineRaftLog(ReplayedState state, LogId base, List<LogEntry> entries) {
    /**
     * Reads the files of JRaft, even while a node writes them. Changes no file.
     *
     * @return the state after all entries
     * @throws NoSuchFileException if a file is missing
     */
    static OfflineRaftLog read(Path files) throws IOException {
        return ReadOnlyWalView.read(files.resolve("journal"), journal -> {
            // The entries first: a node deletes them only after it has stored the snapshot that replaces them.
            List<LogEntry> entries = entriesIn(journal);
            ReplayedState state = ReplayedState.withHeapGuard();
            LogId base = restoreNewest(files.resolve("snapshot"), state);
            try {
                return new OfflineRaftLog(state, new OfflineRaftLog(state, base, entries).replay(), List.of());
            } catch (UncheckedIOException unreadable) {
                throw unreadable.getCause();
            }
        });
    }

    /** Returns the id of the last entry in the snapshot. Reads the next one as long as the node replaces them. */
    private static LogId restoreNewest(Path directory, ReplayedState state) throws IOException {
        List<Path> snapshots = VerifiedSnapshot.allIn(directory);
        while (!snapshots.isEmpty()) {
            Path tried = snapshots.get(0);
            try {
                VerifiedSnapshot newest = VerifiedSnapshot.check(tried);
                state.restore(newest.index(), newest.state());
                return new LogId(newest.index(), newest.meta().getLastIncludedTerm());
            } catch (NoSuchFileException missing) {
                snapshots = VerifiedSnapshot.allIn(directory);
                if (snapshots.isEmpty() || snapshots.get(0).equals(tried)) {
                    throw missing;
                }
            }
        }
        return new LogId(0, 0);
    }

    /**
     * Returns the entries of a journal. They can be longer than the state, so the list reads them on demand, a few at a
     * time, and may throw an {@link UncheckedIOException}.
     */
    static List<LogEntry> entriesIn(ReadOnlyWalView journal) throws IOException {
        RaftJournalIndex content = new RaftJournalIndex(0);
        journal.replay(content);
        return new AbstractList<>() {
            private List<byte[]> records = List.of();
            private long firstRecord;

            @Override
            public LogEntry get(int position) {
                long record = Objects.requireNonNull(content.get(content.first() + position))
                        .record();
                if (record < firstRecord || record >= firstRecord + records.size()) {
                    try {
                        records = journal.readFrom(record);
                    } catch (IOException unreadable) {
                        throw new UncheckedIOException(unreadable);
                    }
                    firstRecord = record;
                }
                return RaftJournalIndex.decode(records.get((int) (record - firstRecord)));
            }

            @Override
            public int size() {
                return (int) (content.last() - content.first() + 1);
            }
        };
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
                    state.apply(id.getIndex(), JournalLogStorage.bytes(entry.getData()));
                }
                last = id;
            }
        }
        return last;
    }
}
