package io.claviger.server.cluster.raft;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import io.claviger.server.log.ReadOnlyWalView;
import io.claviger.server.log.SynchronousWal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Changes the state of a stopped node in a way that no checksum notices. */
public final class JournalDamage {
    private JournalDamage() {}

    /** Replaces a text in the entries of a node by another one of the same length. */
    public static void replace(Path dataDirectory, String right, String wrong) throws IOException {
        Path folder = dataDirectory
                .resolve("cluster")
                .resolve(LegacyJournalConverter.JRAFT_DIRECTORY)
                .resolve("journal");
        List<LogEntry> entries =
                ReadOnlyWalView.read(folder, journal -> List.copyOf(OfflineRaftLog.entriesIn(journal)));
        List<byte[]> records = new ArrayList<>(
                List.of(RaftJournalIndex.keep(entries.get(0).getId().getIndex(), 0)));
        for (LogEntry entry : entries) {
            if (entry.getType() == EntryType.ENTRY_TYPE_DATA) {
                String data = new String(JournalLogStorage.bytes(entry.getData()), ISO_8859_1);
                entry.setData(ByteBuffer.wrap(data.replace(right, wrong).getBytes(ISO_8859_1)));
            }
            records.add(RaftJournalIndex.encode(entry));
        }
        SynchronousWal journal = SynchronousWal.open(folder);
        try {
            new JournalLogStorage(journal, new RaftJournalIndex(), new JournalLogStorage.DiskListener() {
                        @Override
                        public void diskFull(boolean full) {}

                        @Override
                        public void failed(Throwable cause) {}
                    })
                    .journal()
                    .write(records);
        } finally {
            journal.close();
        }
    }
}
