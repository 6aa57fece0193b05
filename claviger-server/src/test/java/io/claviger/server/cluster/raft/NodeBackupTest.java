package io.claviger.server.cluster.raft;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import io.claviger.engine.LockMachine;
import io.claviger.fixtures.Program;
import io.claviger.server.durable.ReplayedState;
import io.claviger.server.log.SynchronousWal;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.apache.commons.io.FileUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backs up the directories that a release wrote, before and after their conversion. */
class NodeBackupTest {
    @TempDir
    Path folder;

    private List<Path> unpack(String fixture) throws Exception {
        ReleasedData.unpack(fixture, folder);
        try (Stream<Path> directories = Files.list(folder.resolve("data"))) {
            return directories.sorted().toList();
        }
    }

    /** A backup without the time at which it was made. */
    private record Content(long term, long entry, String state) {}

    private Content backUp(Path directory) throws IOException {
        Map<Path, String> before = listing(directory);
        NodeBackup copy = NodeBackup.of(directory).orElseThrow();
        assertThat(listing(directory)).isEqualTo(before);
        Path file = folder.resolve("backup");
        copy.backup().write(file);
        return new Content(
                copy.term(), copy.entry(), Files.readString(file, ISO_8859_1).substring(12));
    }

    private Content backUpInBothFormats(Path directory) throws IOException {
        Content former = backUp(directory);
        LegacyJournalConverter.convert(directory.resolve("cluster"));
        assertThat(backUp(directory)).isEqualTo(former);
        return former;
    }

    private static Map<Path, String> listing(Path directory) throws IOException {
        Map<Path, String> listing = new TreeMap<>();
        try (Stream<Path> all = Files.walk(directory)) {
            for (Path each : all.toList()) {
                listing.put(each, Files.getLastModifiedTime(each) + " " + Files.size(each));
            }
        }
        return listing;
    }

    @Test
    @Tag("full")
    void onlyADeposedLeaderHasItsUnconfirmedTail_andItsBackupIsTheOldest() throws Exception {
        List<Path> nodes = unpack("cluster-deposed");
        Content[] backups = new Content[nodes.size()];
        for (int i = 0; i < backups.length; i++) {
            backups[i] = backUpInBothFormats(nodes.get(i));
        }
        Arrays.sort(backups, Comparator.comparing(Content::term).thenComparing(Content::entry));
        assertThat(backups)
                .extracting(each -> each.state().contains("never confirmed"))
                .containsExactly(true, false, false);
    }

    @Test
    @Tag("full")
    void snapshotsAndATornEndAreRead_andDamageIsReported() throws Exception {
        List<Path> nodes = unpack("cluster-follower-lost");
        for (Path node : nodes) {
            assertThat(backUpInBothFormats(node).state()).contains("/record-").doesNotContain("never confirmed");
        }
        Path node = nodes.get(0);
        Path snapshot;
        try (Stream<Path> all = Files.list(node.resolve("cluster/jraft/snapshot"))) {
            snapshot = all.findFirst().orElseThrow();
        }
        for (String file : List.of(RaftStateMachine.STATE_FILE, "__raft_snapshot_meta")) {
            byte[] whole = Files.readAllBytes(snapshot.resolve(file));
            Files.write(snapshot.resolve(file), Arrays.copyOf(whole, whole.length / 2));
            assertDamaged(node);
            Files.delete(snapshot.resolve(file));
            assertDamaged(node);
            Files.write(snapshot.resolve(file), whole);
        }
        FileUtils.deleteDirectory(node.resolve("cluster").toFile());
        assertDamaged(node);
    }

    private static void assertDamaged(Path node) {
        assertThatIOException().isThrownBy(() -> NodeBackup.of(node)).withMessageEndingWith("Back up another node");
    }

    @Test
    void aServerThatWasBecomingAClusterIsBackedUpFromItsOwnData() throws Exception {
        Path node = unpack("server-becoming-cluster").get(0);
        assertThat(backUpInBothFormats(node).state()).contains("/record-");
    }

    @Test
    void entriesThatASnapshotHasReplacedAreLeftOut() {
        assertThat(replay(new LogId(2, 1), new LogId(1, 1), new LogId(2, 1), new LogId(3, 1)))
                .isEqualTo(new LogId(3, 1));
        assertThat(replay(new LogId(2, 5), new LogId(1, 1), new LogId(2, 1), new LogId(3, 1)))
                .isEqualTo(new LogId(2, 5));
        assertThatThrownBy(() -> replay(new LogId(2, 1), new LogId(4, 1))).hasMessage("entry 3 is missing");
    }

    private static LogId replay(LogId snapshot, LogId... ids) {
        List<LogEntry> entries = Stream.of(ids)
                .map(id -> {
                    LogEntry entry = new LogEntry(EntryType.ENTRY_TYPE_NO_OP);
                    entry.setId(id);
                    return entry;
                })
                .toList();
        return new OfflineRaftLog(new ReplayedState(), snapshot, entries).replay();
    }

    @Test
    void L23_aSnapshotThatIsReplacedWhileItsDescriptionIsReadIsNoDamage() throws Exception {
        try (SynchronousWal journal = SynchronousWal.open(folder.resolve("journal"))) {
            new JournalLogStorage(journal, new RaftJournalIndex(), new DiskEvents()).vote(1, PeerId.emptyPeer());
        }
        JRaftGlobalSettings.prepare();
        RaftSnapshotStorage files =
                RaftSnapshotStorage.open(folder.resolve("snapshot"), 1, Runnable::run, SnapshotStep.Listener.NONE);
        store(files, 3);
        Path description = folder.resolve("snapshot/snapshot_3/__raft_snapshot_meta");
        byte[] content = Files.readAllBytes(description);
        Files.delete(description);
        assertThat(Program.of("mkfifo", description.toString()).run().status()).isZero();

        FutureTask<OfflineRaftLog> backup = new FutureTask<>(() -> OfflineRaftLog.read(folder));
        new Thread(backup).start();
        // This opens when the backup has opened the other end.
        try (OutputStream pipe = Files.newOutputStream(description)) {
            store(files, 9);
            files.deleteFormer();
            pipe.write(content);
        }

        assertThat(backup.get().replay().getIndex()).isEqualTo(9);
    }

    private static void store(RaftSnapshotStorage files, long index) throws IOException {
        SnapshotDraft draft = files.create();
        draft.write(
                SnapshotMeta.newBuilder()
                        .setLastIncludedIndex(index)
                        .setLastIncludedTerm(1)
                        .build(),
                out -> out.write(new LockMachine(index, 1).snapshot()));
        files.store(draft);
    }
}
