package io.claviger.server.cluster.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LocalFileMetaOutter.LocalFileMeta;
import com.alipay.sofa.jraft.entity.LocalStorageOutter.LocalSnapshotPbMeta;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.storage.snapshot.Snapshot;
import io.claviger.ServerAddress;
import io.claviger.engine.ByteReader;
import io.claviger.engine.CorruptDataException;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.durable.ReplayedState;
import io.claviger.server.log.DataDirectoryUpgrade;
import io.claviger.server.log.WriteAheadLog;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/**
 * Converts the journal of a node of format 1 into the files of JRaft. Each node does this alone, and decides nothing:
 * every entry keeps its index, also an uncommitted one, and the terms keep their order. So only a node with all
 * committed entries can win the next election.
 *
 * <pre>
 * 1 or 2, index, term, confirmed index (8 bytes each), data   a command, or the members; it replaces all later entries
 * 3, term, member                                            a vote
 * 4, index                                                   a snapshot of the leader has replaced all earlier records
 * </pre>
 *
 * <p>A snapshot has the term and the vote, the uncommitted entries, then the index, the term and the members of the
 * last committed entry, and the engine.
 */
final class LegacyJournalConverter implements DataDirectoryUpgrade.JournalConverter {
    static final String JRAFT_DIRECTORY = "jraft";

    /** Committed entries before the newest 16 MiB go into the snapshot, because JRaft's entries stay in memory. */
    private static final long KEPT_BYTES = 16L << 20;

    private static final byte COMMAND = 1;
    private static final byte MEMBERS = 2;
    private static final byte VOTE = 3;
    private static final byte SNAPSHOT = 4;
    private static final int HEADER_BYTES = 1 + 3 * Long.BYTES;

    private final Path files;
    private final long keptBytes;
    private long term;
    private long committed;

    /** The state after the entry that {@link #base} describes. */
    private final ReplayedState engine = new ReplayedState();

    private final SnapshotMeta.Builder base = SnapshotMeta.newBuilder().setLastIncludedIndex(0);

    /**
     * The entries up to {@link #base}, as long as they contain only a part of the initial state, which no snapshot can
     * hold.
     */
    private final Deque<LogEntry> initialEntries = new ArrayDeque<>();

    /** The entries after {@link #base}. */
    private final Deque<LogEntry> entries = new ArrayDeque<>();

    private long bytes;

    LegacyJournalConverter(Path files, long keptBytes) {
        this.files = files;
        this.keptBytes = keptBytes;
    }

    /**
     * Converts the directory of a node if it has format 1, see {@link DataDirectoryUpgrade}. <b>Blocks</b> until this is durable.
     *
     * @param directory the directory for the log of the cluster
     */
    static void convert(Path directory) throws IOException {
        LegacyJournalConverter converter = new LegacyJournalConverter(directory.resolve(JRAFT_DIRECTORY), KEPT_BYTES);
        if (DataDirectoryUpgrade.run(converter.files, converter)) {
            LoggerFactory.getLogger(LegacyJournalConverter.class)
                    .info("Converted the data directory to format 2. The log ends at entry {}", converter.lastIndex());
        }
    }

    /** Reads the journal in a directory, even while a node of format 1 writes it. Changes no file. */
    static OfflineRaftLog read(Path directory) throws IOException {
        LegacyJournalConverter converter =
                WriteAheadLog.copy(directory, () -> new LegacyJournalConverter(directory.resolve(JRAFT_DIRECTORY), 0));
        LogId last = new LogId(converter.base.getLastIncludedIndex(), converter.base.getLastIncludedTerm());
        return new OfflineRaftLog(converter.engine, last, List.copyOf(converter.entries));
    }

    // ------------------------------------------------------------------------------------------ reading

    @Override
    public void restore(long record, ByteBuffer snapshot) {
        ByteReader in = new ByteReader(snapshot);
        term = in.readNumber();
        in.readText();
        List<byte[]> uncommitted = in.readAll(() -> in.readBytes().toArray());
        committed = in.readNumber();
        LogId last = new LogId(committed, convertTerm(in.readNumber()));
        include(members(last, in.readBytes().toArray()));
        engine.restore(committed, snapshot);
        uncommitted.forEach(this::add);
    }

    @Override
    public void apply(long record, byte[] encoded) {
        ByteReader in = new ByteReader(encoded);
        switch (in.readByte()) {
            case VOTE -> term = in.readNumber();
            case SNAPSHOT -> {
                long index = in.readNumber();
                if (index != committed) {
                    throw new CorruptDataException("the snapshot of entry " + index + " is missing");
                }
            }
            case COMMAND, MEMBERS -> add(encoded);
            default -> throw new CorruptDataException("record " + record + " has an unknown kind");
        }
    }

    private void add(byte[] encoded) {
        ByteBuffer header = ByteBuffer.wrap(encoded, 1, HEADER_BYTES - 1);
        long index = header.getLong();
        if (index <= committed) {
            return; // A snapshot has overtaken this entry on the way to the disk.
        }
        if (index > lastIndex() + 1) {
            throw new CorruptDataException("entry " + index + " does not continue the log");
        }
        while (lastIndex() >= index) {
            bytes -= length(entries.removeLast());
        }
        LogId id = new LogId(index, convertTerm(header.getLong()));
        byte[] data = Arrays.copyOfRange(encoded, HEADER_BYTES, encoded.length);
        entries.add(encoded[0] == COMMAND ? command(id, data) : members(id, data));
        bytes += length(entries.getLast());
        committed = Math.max(committed, Math.min(index, header.getLong()));
        while (bytes > keptBytes && base.getLastIncludedIndex() < committed) {
            bytes -= length(entries.getFirst());
            moveToSnapshot(entries.removeFirst());
        }
    }

    private void moveToSnapshot(LogEntry entry) {
        include(entry);
        initialEntries.add(entry);
        boolean hasData = entry.getType() == EntryType.ENTRY_TYPE_DATA;
        if (engine.isEmpty()
                && (!hasData
                        || ReplayedState.isNonFinalInitialPart(entry.getData().array()))) {
            return;
        }
        // Each entry moves to the engine, so that the heap does not hold the initial state twice.
        for (LogEntry next = initialEntries.poll(); next != null; next = initialEntries.poll()) {
            if (next.getType() == EntryType.ENTRY_TYPE_DATA) {
                engine.apply(next.getId().getIndex(), next.getData().array());
            }
        }
    }

    private void include(LogEntry entry) {
        base.setLastIncludedIndex(entry.getId().getIndex())
                .setLastIncludedTerm(entry.getId().getTerm());
        if (entry.getType() == EntryType.ENTRY_TYPE_CONFIGURATION) {
            base.clearPeers().clearOldPeers();
            entry.getPeers().forEach(peer -> base.addPeers(peer.toString()));
            if (entry.getOldPeers() != null) {
                entry.getOldPeers().forEach(peer -> base.addOldPeers(peer.toString()));
            }
        }
    }

    private long lastIndex() {
        return base.getLastIncludedIndex() + entries.size();
    }

    private static int length(LogEntry entry) {
        return entry.getData().remaining();
    }

    /** The first entry of a former log has the term 0, which means "no entry" to JRaft. So all terms grow by one. */
    private static long convertTerm(long formerTerm) {
        return formerTerm + 1;
    }

    private static LogEntry command(LogId id, byte[] data) {
        LogEntry entry = new LogEntry(EntryType.ENTRY_TYPE_DATA);
        entry.setId(id);
        entry.setData(ByteBuffer.wrap(data));
        return entry;
    }

    /** Reads {@code ID=ADDRESS,…;ID=ADDRESS,…}: the members, and those before a change that is under way. */
    private static LogEntry members(LogId id, byte[] data) {
        String[] lists = new String(data, UTF_8).split(";", -1);
        LogEntry entry = new LogEntry(EntryType.ENTRY_TYPE_CONFIGURATION);
        entry.setId(id);
        entry.setPeers(peers(lists[0]));
        if (!lists[1].isEmpty()) {
            entry.setOldPeers(peers(lists[1]));
        }
        return entry;
    }

    private static List<PeerId> peers(String members) {
        return Stream.of(members.split(",", -1))
                .map(member -> member.split("=", 2))
                .map(parts -> PeerRpcFactory.peer(new Member(parts[0], ServerAddress.parse(parts[1]))))
                .toList();
    }

    // ------------------------------------------------------------------------------------------ writing

    @Override
    public void writeTo(DataDirectoryUpgrade target) throws IOException {
        if (term == 0) {
            // Every member has been in a term. A node that has forgotten its votes must not vote again.
            throw new CorruptDataException("the journal of this node is missing");
        }
        if (!engine.isEmpty()) {
            Path snapshot =
                    files.resolve("snapshot").resolve(Snapshot.JRAFT_SNAPSHOT_PREFIX + base.getLastIncludedIndex());
            target.writeFile(snapshot.resolve(RaftStateMachine.STATE_FILE), engine::writeTo);
            target.writeFile(snapshot.resolve(Snapshot.JRAFT_SNAPSHOT_META_FILE), this::describeSnapshot);
        }
        List<LogEntry> kept =
                Stream.concat(initialEntries.stream(), entries.stream()).toList();
        // In a term of its own, the node has not voted. So the former vote needs no conversion.
        long nextTerm = convertTerm(term) + 1;
        target.writeJournal(
                files.resolve("journal"), JournalLogStorage.records(nextTerm, lastIndex() - kept.size() + 1, kept));
    }

    /** Writes what JRaft's {@code ProtoBufFile} reads. That class can write only to files that it opens itself. */
    private void describeSnapshot(OutputStream file) throws IOException {
        LocalSnapshotPbMeta description = LocalSnapshotPbMeta.newBuilder()
                .setMeta(base)
                .addFiles(LocalSnapshotPbMeta.File.newBuilder()
                        .setName(RaftStateMachine.STATE_FILE)
                        .setMeta(LocalFileMeta.getDefaultInstance()))
                .build();
        DataOutputStream out = new DataOutputStream(file);
        for (byte[] part :
                List.of(description.getDescriptorForType().getFullName().getBytes(UTF_8), description.toByteArray())) {
            out.writeInt(part.length);
            out.write(part);
        }
    }
}
