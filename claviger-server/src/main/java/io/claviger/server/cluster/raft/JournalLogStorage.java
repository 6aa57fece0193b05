package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.conf.ConfigurationEntry;
import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.option.LogStorageOptions;
import com.alipay.sofa.jraft.storage.LogStorage;
import io.claviger.server.log.ReplicatedLog;
import io.claviger.server.log.SynchronousWal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores JRaft's log entries and votes in the journal, which is a write-ahead log. Each change is durable when its
 * method returns. One thread of JRaft writes entries, others vote; all may read.
 */
final class JournalLogStorage implements LogStorage {
    /** How many runs of records, of up to 1 MiB each, stay in memory: for followers that catch up, and for a snapshot. */
    private static final int MAX_CACHED_RUNS = 3;

    /** A disk hangs if a write takes longer than this: 2 s. */
    private static final long HANGING_NANOS = 2_000_000_000L;

    private static final Logger log = LoggerFactory.getLogger(JournalLogStorage.class);

    private final SynchronousWal journal;
    private final AtomicLong writeNanos = new AtomicLong();
    private final RaftJournalIndex content;
    private final DiskListener listener;

    /** The records that were read last, the newest first. Guarded by itself. */
    private final Deque<CachedRecords> readCache = new ArrayDeque<>();

    /** Is notified of the state of the disk, on any thread. */
    interface DiskListener {
        /** The disk has become full, or has space again. */
        void diskFull(boolean full);

        /** The journal cannot be used any more. */
        void failed(Throwable cause);
    }

    /** Consecutive records of the journal. */
    private record CachedRecords(long first, List<byte[]> records) {
        boolean contains(long record) {
            return record >= first && record < first + records.size();
        }
    }

    /** Reads a journal into an empty index. Closes the journal if that fails. */
    JournalLogStorage(SynchronousWal journal, RaftJournalIndex content, DiskListener listener) throws IOException {
        this.journal = journal;
        this.content = content;
        this.listener = listener;
        try {
            journal.start(new JournalReplica());
        } catch (IOException | RuntimeException unusable) {
            journal.close();
            throw unusable;
        }
    }

    /** Returns the records of a journal with a term, no vote, and the entries from an index on. */
    static List<byte[]> records(long term, long first, List<LogEntry> entries) {
        List<byte[]> records = new ArrayList<>(
                List.of(new RaftJournalIndex.Vote(term, PeerId.emptyPeer()).encode(), RaftJournalIndex.keep(first, 0)));
        entries.forEach(entry -> records.add(RaftJournalIndex.encode(entry)));
        return records;
    }

    private final class JournalReplica implements ReplicatedLog.Replica {
        @Override
        public void restore(long record, ByteBuffer snapshot) {
            content.restore(record, snapshot);
        }

        @Override
        public void apply(long record, byte[] encoded) {
            content.apply(record, encoded);
        }

        @Override
        public byte[] stamp(byte[] encoded) {
            return encoded;
        }

        @Override
        public void diskFull(boolean full) {
            listener.diskFull(full);
        }

        @Override
        public void failed(Throwable cause) {
            listener.failed(cause);
        }
    }

    SynchronousWal journal() {
        return journal;
    }

    RaftJournalIndex content() {
        return content;
    }

    /** Returns the moving average of the time of a write; 0 if there was none. */
    long meanWriteNanos() {
        return writeNanos.get();
    }

    DiskState diskState() {
        if (journal.writeNanos() > HANGING_NANOS) {
            return DiskState.HANGING;
        }
        return journal.isDiskFull() ? DiskState.FULL : DiskState.READY;
    }

    /** Stores a vote. Returns false if the journal has failed. */
    boolean vote(long term, PeerId candidate) {
        return write(List.of(new RaftJournalIndex.Vote(term, candidate).encode()));
    }

    @Override
    public boolean init(LogStorageOptions options) {
        for (LogEntry entry : content.memberEntries()) {
            List<PeerId> former = Objects.requireNonNullElse(entry.getOldPeers(), List.of());
            options.getConfigurationManager()
                    .add(new ConfigurationEntry(
                            entry.getId().copy(), new Configuration(entry.getPeers()), new Configuration(former)));
        }
        return true;
    }

    /** Does nothing, because a reopened JRaft node may continue with this storage. Close the journal instead. */
    @Override
    public void shutdown() {}

    // ------------------------------------------------------------------------------------------ reading

    @Override
    public long getFirstLogIndex() {
        return content.first();
    }

    /** Returns 0 without entries, as JRaft expects. It then takes the index from its snapshot. */
    @Override
    public long getLastLogIndex() {
        long last = content.last();
        return last < content.first() ? 0 : last;
    }

    /** Returns an entry that reads its data on demand. Often JRaft needs only the term. */
    @Override
    public @Nullable LogEntry getEntry(long index) {
        RaftJournalIndex.IndexedEntry stored = content.get(index);
        if (stored == null) {
            return null;
        }
        return stored.members() != null ? stored.members() : new LazyDataEntry(index, stored);
    }

    private final class LazyDataEntry extends LogEntry {
        private final long record;
        private @Nullable ByteBuffer loaded;

        LazyDataEntry(long index, RaftJournalIndex.IndexedEntry stored) {
            super(EntryType.ENTRY_TYPE_DATA);
            setId(new LogId(index, stored.term()));
            record = stored.record();
        }

        @Override
        public ByteBuffer getData() {
            if (loaded == null) {
                byte[] encoded = content.recent(record);
                loaded = RaftJournalIndex.decode(encoded != null ? encoded : readRecord(record))
                        .getData();
            }
            return loaded;
        }
    }

    private byte[] readRecord(long record) {
        synchronized (readCache) {
            CachedRecords found = readCache.stream()
                    .filter(each -> each.contains(record))
                    .findFirst()
                    .orElseGet(() -> readFrom(record));
            readCache.removeIf(each -> each.first == found.first);
            readCache.addFirst(found);
            return found.records.get((int) (record - found.first));
        }
    }

    private CachedRecords readFrom(long record) {
        if (readCache.size() == MAX_CACHED_RUNS) {
            readCache.removeLast();
        }
        try {
            return new CachedRecords(record, journal.readFrom(record));
        } catch (IOException unreadable) {
            // A snapshot from the leader may have replaced the record while a digest was reading.
            if (record > content.snapshot().record()) {
                listener.failed(unreadable);
            }
            throw new UncheckedIOException(unreadable);
        }
    }

    @Override
    @SuppressWarnings("deprecation") // The interface still demands it.
    public long getTerm(long index) {
        RaftJournalIndex.IndexedEntry stored = content.get(index);
        return stored == null ? 0 : stored.term();
    }

    /** Returns the data of an entry. The position of JRaft's buffer stays, because other nodes get the same buffer. */
    static byte[] bytes(ByteBuffer data) {
        byte[] bytes = new byte[data.remaining()];
        data.duplicate().get(bytes);
        return bytes;
    }

    // ------------------------------------------------------------------------------------------ writing

    @Override
    public boolean appendEntry(LogEntry entry) {
        return appendEntries(List.of(entry)) == 1;
    }

    @Override
    public int appendEntries(List<LogEntry> added) {
        return write(added.stream().map(RaftJournalIndex::encode).toList()) ? added.size() : 0;
    }

    @Override
    public boolean truncateSuffix(long lastKept) {
        return keep(content.first(), lastKept);
    }

    @Override
    public boolean reset(long next) {
        return keep(next, 0);
    }

    @Override
    public boolean truncatePrefix(long firstKept) {
        if (!keep(firstKept, Long.MAX_VALUE)) {
            return false;
        }
        synchronized (readCache) {
            readCache.clear();
        }
        RaftJournalIndex.JournalSnapshot journalSnapshot = content.snapshot();
        try {
            if (journalSnapshot.record() > 0) {
                journal.storeSnapshot(journalSnapshot.record(), journalSnapshot::writeTo);
            }
        } catch (IOException unwritable) {
            // The journal is complete without it, and JRaft would stop the node after a failure.
            log.warn("The journal keeps its old files until the next snapshot: {}", unwritable.toString());
        }
        return true;
    }

    private boolean keep(long from, long to) {
        return write(List.of(RaftJournalIndex.keep(from, to)));
    }

    private boolean write(List<byte[]> records) {
        try {
            long begin = System.nanoTime();
            journal.write(records);
            writeNanos.accumulateAndGet(
                    System.nanoTime() - begin, (mean, last) -> mean == 0 ? last : (3 * mean + last) / 4);
            return true;
        } catch (IOException reportedToTheListener) {
            return false;
        }
    }
}
