package io.claviger.server.cluster.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.codec.v2.V2Decoder;
import com.alipay.sofa.jraft.entity.codec.v2.V2Encoder;
import io.claviger.engine.CorruptDataException;
import io.claviger.server.log.ReplicatedLog;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory index of a node's journal: the Raft entries and the vote that its records describe. Thread-safe.
 *
 * <p>A record is an entry in JRaft's own encoding, the range of the entries that stay, or a vote. Only the newest
 * entries keep their data in memory. The others keep the number of their record.
 */
final class RaftJournalIndex implements ReplicatedLog.ReplayTarget {
    /** The first byte of a range. An entry of JRaft begins with 0xBB. */
    private static final byte KEEP = 1;

    private static final byte VOTE = 2;

    /** The memory for the newest records, which a follower that lags a little still needs: 4 MiB. */
    private static final long RECENT_BYTES = 4 << 20;

    /** The memory of a recent record without its content. */
    private static final int RECORD_BYTES = 100;

    static {
        // The generated classes of JRaft are old, and protobuf warns of each. Only members can send them. A node and a
        // backup both read the journal before they use one.
        System.setProperty("com.google.protobuf.use_unsafe_pre22_gencode", "true");
    }

    private final long recentLimit;
    private final List<IndexedEntry> entries = new ArrayList<>();

    /** The entries that name the members. Each health check reads them, and a search would keep the writer waiting. */
    private final List<LogEntry> memberEntries = new ArrayList<>();

    private final NavigableMap<Long, byte[]> recent = new TreeMap<>();
    private long recentBytes;
    private long first = 1;
    private long lastRecord;
    private Vote vote = new Vote(0, PeerId.emptyPeer());

    /**
     * An entry of the log.
     *
     * @param record the number of its record in the journal
     * @param members the whole entry if it names the members; null if it has data
     */
    record IndexedEntry(long term, long record, @Nullable LogEntry members) {}

    /** A term, and the candidate for which this node has voted in it; the empty peer if there is none. */
    record Vote(long term, PeerId candidate) {
        byte[] encode() {
            byte[] name = candidate.toString().getBytes(UTF_8);
            return ByteBuffer.allocate(1 + Long.BYTES + name.length)
                    .put(VOTE)
                    .putLong(term)
                    .put(name)
                    .array();
        }

        static Vote decode(ByteBuffer record) {
            record.get();
            long term = record.getLong();
            PeerId candidate = PeerId.parsePeer(UTF_8.decode(record).toString());
            if (candidate == null) {
                throw new CorruptDataException("the vote of term " + term + " names no member");
            }
            return new Vote(term, candidate);
        }
    }

    /** A snapshot of the journal, which replaces all records up to one. */
    record JournalSnapshot(long record, long first, Vote vote) {
        void writeTo(OutputStream out) throws IOException {
            out.write(ByteBuffer.allocate(Long.BYTES).putLong(first).array());
            out.write(vote.encode());
        }
    }

    RaftJournalIndex() {
        this(RECENT_BYTES);
    }

    RaftJournalIndex(long recentLimit) {
        this.recentLimit = recentLimit;
    }

    /** Returns the record that deletes all entries outside a range. If it is empty, the log continues at {@code from}. */
    static byte[] keep(long from, long to) {
        return ByteBuffer.allocate(1 + 2 * Long.BYTES)
                .put(KEEP)
                .putLong(from)
                .putLong(to)
                .array();
    }

    static byte[] encode(LogEntry entry) {
        return V2Encoder.INSTANCE.encode(entry);
    }

    static LogEntry decode(byte[] record) {
        LogEntry entry = V2Decoder.INSTANCE.decode(record);
        if (entry == null) {
            throw new CorruptDataException("a record of the journal has an unknown kind");
        }
        return entry;
    }

    @Override
    public synchronized void restore(long record, ByteBuffer snapshot) {
        first = snapshot.getLong();
        vote = Vote.decode(snapshot);
        lastRecord = record;
    }

    @Override
    public synchronized void apply(long record, byte[] encoded) {
        ByteBuffer content = ByteBuffer.wrap(encoded);
        switch (encoded[0]) {
            case VOTE -> vote = Vote.decode(content);
            case KEEP -> retain(content.getLong(1), content.getLong(1 + Long.BYTES));
            default -> add(record, encoded);
        }
        lastRecord = record;
        notifyAll();
    }

    private void add(long record, byte[] encoded) {
        LogEntry entry = decode(encoded);
        if (entry.getId().getIndex() != last() + 1) {
            throw new CorruptDataException("record " + record + " does not continue the log");
        }
        boolean hasData = entry.getType() == EntryType.ENTRY_TYPE_DATA;
        entries.add(new IndexedEntry(entry.getId().getTerm(), record, hasData ? null : entry));
        if (!hasData) {
            memberEntries.add(entry);
        }
        recent.put(record, encoded);
        recentBytes += encoded.length + RECORD_BYTES;
        while (recentBytes > recentLimit) {
            recentBytes -= recent.pollFirstEntry().getValue().length + RECORD_BYTES;
        }
    }

    private void retain(long from, long to) {
        memberEntries.removeIf(
                entry -> entry.getId().getIndex() < from || entry.getId().getIndex() > to);
        if (to < from) {
            entries.clear();
            first = from;
            return;
        }
        entries.subList(countUpTo(to), entries.size()).clear();
        entries.subList(0, countUpTo(from - 1)).clear();
        first = Math.max(first, from);
    }

    private int countUpTo(long index) {
        return (int) Math.max(0, Math.min(index, last()) - first + 1);
    }

    /** Returns whether the journal has no record. */
    synchronized boolean isEmpty() {
        return lastRecord == 0;
    }

    synchronized Vote vote() {
        return vote;
    }

    /** Returns the index of the first entry, or of the next one if there is none. */
    synchronized long first() {
        return first;
    }

    /** Returns the index of the last entry. Without entries, it is less than {@link #first} by one. */
    synchronized long last() {
        return first + entries.size() - 1;
    }

    synchronized @Nullable IndexedEntry get(long index) {
        return index < first || index > last() ? null : entries.get((int) (index - first));
    }

    /** Returns a record if it is still in memory. */
    synchronized byte @Nullable [] recent(long record) {
        return recent.get(record);
    }

    /** Returns the entries that name the members, the oldest first. */
    synchronized List<LogEntry> memberEntries() {
        return List.copyOf(memberEntries);
    }

    /** Returns the newest snapshot that needs no entry: all of them come after its record. */
    synchronized JournalSnapshot snapshot() {
        return new JournalSnapshot(entries.isEmpty() ? lastRecord : entries.get(0).record - 1, first, vote);
    }

    /** Waits for an entry. Returns false after a timeout. */
    synchronized boolean await(LogId id, Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        for (long left = timeout.toNanos(); ; left = deadline - System.nanoTime()) {
            IndexedEntry entry = get(id.getIndex());
            if (entry != null && entry.term == id.getTerm()) {
                return true;
            }
            if (left <= 0) {
                return false;
            }
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
    }
}
