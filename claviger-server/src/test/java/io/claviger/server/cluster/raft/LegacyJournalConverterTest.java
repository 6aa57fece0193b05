package io.claviger.server.cluster.raft;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.storage.snapshot.local.LocalSnapshotStorage;
import io.claviger.engine.CorruptDataException;
import io.claviger.server.durable.ReplayedState;
import io.claviger.server.log.DataDirectoryUpgrade;
import io.claviger.server.log.SynchronousWal;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.commons.io.FileUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Translates the directories that a release wrote. {@code lab/compatibility/check-data} also runs clusters on them. */
class LegacyJournalConverterTest {
    /** The value of the records that no client saw confirmed. */
    private static final String UNCONFIRMED = "never confirmed";

    @TempDir
    Path folder;

    /**
     * The files of a node, as JRaft reads them.
     *
     * @param state the snapshot of the engine after all entries, confirmed or not; empty if it has no beginning
     */
    private record Translated(long term, SnapshotMeta snapshot, List<LogEntry> entries, String state) {
        LogId last() {
            return entries.isEmpty()
                    ? new LogId(snapshot.getLastIncludedIndex(), snapshot.getLastIncludedTerm())
                    : entries.get(entries.size() - 1).getId();
        }

        /** Returns the numbers of the members, and of those before a change that is under way. */
        List<Integer> members() {
            return entries.stream()
                    .filter(entry -> entry.getType() == EntryType.ENTRY_TYPE_CONFIGURATION)
                    .map(entry -> List.of(
                            entry.getPeers().size(),
                            entry.getOldPeers() == null
                                    ? 0
                                    : entry.getOldPeers().size()))
                    .reduce(List.of(snapshot.getPeersCount(), snapshot.getOldPeersCount()), (older, newer) -> newer);
        }
    }

    @Test
    @Tag("full")
    void S12_aDeposedLeaderKeepsItsTail_butCannotWinAnElection() throws Exception {
        List<Translated> nodes = convert("cluster-deposed");

        assertThat(nodes.get(0).state()).containsOnlyOnce("-tail").contains(UNCONFIRMED);
        for (Translated current : nodes.subList(1, 3)) {
            assertThat(current.last().getTerm())
                    .isGreaterThan(nodes.get(0).last().getTerm());
            assertThat(current.state()).doesNotContain(UNCONFIRMED);
        }
    }

    @Test
    @Tag("full")
    void S12_aTornEndIsDropped_andOwnAndReceivedSnapshotsAreKept() throws Exception {
        List<Translated> nodes = convert("cluster-follower-lost");

        assertThat(nodes).hasSize(2).allSatisfy(node -> {
            assertThat(node.snapshot().getLastIncludedIndex()).isPositive();
            assertThat(node.members()).containsExactly(3, 0);
            assertThat(node.state()).contains("/record-").doesNotContain(UNCONFIRMED);
        });
        assertThat(nodes.get(0).last()).isLessThan(nodes.get(1).last());
    }

    @Test
    @Tag("full")
    void anUnconfirmedChangeOfTheMembers_keepsTheFormerOnes() throws Exception {
        assertThat(convert("cluster-adding"))
                .map(Translated::members)
                .containsExactly(List.of(3, 0), List.of(3, 0), List.of(4, 3), List.of(4, 3));
    }

    @Test
    void anInterruptedFounding_keepsTheFounderAndTheInvitedNode() throws Exception {
        List<Translated> nodes = convert("cluster-founding");

        assertThat(nodes).map(Translated::members).containsExactly(List.of(0, 0), List.of(1, 0));
        assertThat(nodes.get(1).entries().get(0).getId()).isEqualTo(new LogId(1, 1));
        assertThat(folder.resolve("data/c/claviger.properties")).doesNotExist();
    }

    @Test
    void aServerThatWasBecomingACluster_keepsItsOwnData() throws Exception {
        assertThat(convert("server-becoming-cluster")).map(Translated::state).containsExactly("");

        assertThat(folder.resolve("data/a/log/1")).exists();
    }

    @ParameterizedTest
    @Tag("full")
    @ValueSource(strings = {"cluster-follower-lost", "cluster-adding", "cluster-founding"})
    void S12_theConfirmedEntriesOfALongJournal_goIntoTheSnapshot(String fixture) throws Exception {
        List<Translated> whole = convert(fixture);
        List<Translated> shortened = convert(fixture, 0);

        for (int node = 0; node < whole.size(); node++) {
            assertThat(shortened.get(node).entries()).hasSizeLessThan(5);
            assertThat(shortened.get(node).last()).isEqualTo(whole.get(node).last());
            assertThat(shortened.get(node).members()).isEqualTo(whole.get(node).members());
            assertThat(shortened.get(node).state()).isEqualTo(whole.get(node).state());
        }
    }

    @Test
    void aNodeThatHasLostItsJournal_getsNoNewOne() throws Exception {
        ReleasedData.unpack("cluster-founding", folder);
        Path log = folder.resolve("data/b/cluster");
        FileUtils.cleanDirectory(log.toFile());

        assertThatThrownBy(() -> LegacyJournalConverter.convert(log))
                .isInstanceOf(CorruptDataException.class)
                .hasMessage("the journal of this node is missing");

        assertThat(log).isEmptyDirectory();
    }

    @Test
    void aJournalWithAGap_isRefused() {
        LegacyJournalConverter journal = new LegacyJournalConverter(folder, 0);
        byte[] second = ByteBuffer.allocate(25).put((byte) 1).putLong(2).array();

        assertThatThrownBy(() -> journal.apply(1, second)).hasMessage("entry 2 does not continue the log");
        assertThatThrownBy(() -> journal.apply(1, new byte[] {4, 7})).hasMessageContaining("is missing");
        assertThatThrownBy(() -> journal.apply(1, new byte[] {9})).hasMessage("record 1 has an unknown kind");
    }

    private List<Translated> convert(String fixture) throws IOException, InterruptedException {
        return convert(fixture, Long.MAX_VALUE);
    }

    /** Converts all members. Returns them in the order of an election, the one with the best log last. */
    private List<Translated> convert(String fixture, long keptBytes) throws IOException, InterruptedException {
        ReleasedData.unpack(fixture, folder);
        List<Translated> nodes = new ArrayList<>();
        try (Stream<Path> directories = Files.list(folder.resolve("data"))) {
            for (Path directory : directories.sorted().toList()) {
                Path files = directory.resolve("cluster").resolve(LegacyJournalConverter.JRAFT_DIRECTORY);
                if (DataDirectoryUpgrade.run(files, new LegacyJournalConverter(files, keptBytes))) {
                    assertThat(directory.resolve("claviger.properties"))
                            .content()
                            .contains("format=2");
                    assertThat(directory.resolve("cluster").toFile().list())
                            .containsExactly(LegacyJournalConverter.JRAFT_DIRECTORY);
                    nodes.add(read(files));
                }
            }
        }
        nodes.sort(Comparator.comparing(Translated::last));
        Map<LogId, LogEntry> known = new HashMap<>();
        for (Translated node : nodes) {
            assertThat(node.term()).isGreaterThan(node.last().getTerm());
            node.entries()
                    .forEach(entry -> assertThat(known.computeIfAbsent(entry.getId(), id -> entry))
                            .isEqualTo(entry));
        }
        return nodes;
    }

    private static Translated read(Path files) throws IOException {
        ReplayedState engine = new ReplayedState();
        SnapshotMeta snapshot = SnapshotMeta.getDefaultInstance();
        LocalSnapshotStorage snapshots =
                new LocalSnapshotStorage(files.resolve("snapshot").toString(), null, new RaftOptions());
        assertThat(snapshots.init(null)).isTrue();
        try (SnapshotReader reader = snapshots.open()) {
            if (reader != null) {
                assertThat(reader.listFiles()).containsExactly(RaftStateMachine.STATE_FILE);
                snapshot = reader.load();
                engine.restore(
                        0, ByteBuffer.wrap(Files.readAllBytes(Path.of(reader.getPath(), RaftStateMachine.STATE_FILE))));
            }
        }
        JournalLogStorage journal = new JournalLogStorage(
                SynchronousWal.open(files.resolve("journal")), new RaftJournalIndex(), new DiskEvents());
        try {
            assertThat(journal.content().isEmpty()).isFalse();
            assertThat(journal.getFirstLogIndex()).isEqualTo(snapshot.getLastIncludedIndex() + 1);
            List<LogEntry> entries = new ArrayList<>();
            for (long index = journal.getFirstLogIndex(); index <= journal.getLastLogIndex(); index++) {
                LogEntry entry = Objects.requireNonNull(journal.getEntry(index));
                entries.add(entry);
                if (entry.getType() == EntryType.ENTRY_TYPE_DATA) {
                    byte[] data = new byte[entry.getData().remaining()];
                    entry.getData().duplicate().get(data);
                    engine.apply(index, data);
                }
            }
            ByteArrayOutputStream state = new ByteArrayOutputStream();
            if (!engine.isEmpty()) {
                engine.writeTo(state);
            }
            return new Translated(journal.content().vote().term(), snapshot, entries, state.toString(ISO_8859_1));
        } finally {
            journal.journal().close();
        }
    }
}
