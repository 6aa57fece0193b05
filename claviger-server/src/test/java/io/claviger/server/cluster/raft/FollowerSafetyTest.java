package io.claviger.server.cluster.raft;

import static io.claviger.fixtures.Await.aMomentFor;
import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.LockMachine;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.SessionKind;
import io.claviger.server.durable.ReplayedState;
import io.claviger.server.log.RealSyncs;
import io.claviger.server.log.SynchronousWal;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that a real node keeps its promises to candidates and leaders, also over a restart. */
class FollowerSafetyTest {
    private static final String SNAPSHOT_BYTES = "claviger.cluster.snapshot-bytes";
    private static final int WRITES = 8;

    /** The node is none of them, so it never stands for election, and never calls them. */
    private static final List<String> MEMBERS = List.of("x-1@host:1", "y-1@host:2", "z-1@host:3");

    /** The log of a cluster. Its last entries write records. */
    private static final List<LogEntry> LOG = new ArrayList<>();

    private final Path folder;
    private final TestNode node;
    private final List<ScriptedPeer> peers = new ArrayList<>();

    FollowerSafetyTest(@TempDir Path folder) throws IOException {
        this.folder = folder;
        node = new TestNode(folder, "node");
        open().join(TestNode.GROUP);
    }

    @BeforeAll
    static void writeLog(@TempDir Path folder) throws IOException {
        TestNode founder = new TestNode(folder, "founder");
        try {
            founder.open().bootstrap(TestNode.GROUP);
            await("a leader").until(founder::serves);
            List<Command> commands = new ArrayList<>(
                    List.of(new Command.OpenSession(1, SessionKind.CONNECTION, 0, new OwnerKey(0, 1), "test")));
            for (int i = 0; i < WRITES; i++) {
                commands.add(new Command.PutRecord(
                        Origin.unnumbered(1), "key-" + i, Bytes.EMPTY, 0, Command.ANY_VERSION, Optional.empty()));
            }
            for (Command command : commands) {
                Objects.requireNonNull(founder.sequencer())
                        .submit(command)
                        .toCompletableFuture()
                        .join();
            }
        } finally {
            founder.end();
        }
        Path files = founder.directory
                .resolve(LegacyJournalConverter.JRAFT_DIRECTORY)
                .resolve("journal");
        try (SynchronousWal journal = founder.disk.open(files)) {
            JournalLogStorage stored = new JournalLogStorage(journal, new RaftJournalIndex(), new DiskEvents());
            LOG.clear();
            for (long index = 1; index <= stored.getLastLogIndex(); index++) {
                LogEntry entry = Objects.requireNonNull(stored.getEntry(index));
                // Reads the data while the journal is open.
                var unused = entry.getData();
                if (entry.getPeers() != null) {
                    entry.setPeers(MEMBERS.stream().map(PeerId::parsePeer).toList());
                }
                LOG.add(entry);
            }
        }
    }

    @AfterEach
    void end() {
        peers.forEach(ScriptedPeer::close);
        node.end();
        await("the end of the node").until(node.log()::hasEnded);
        assertThat(node.failures).isEmpty();
    }

    /** The node makes a snapshot whenever it has applied entries. */
    private RaftLog open() throws IOException {
        System.setProperty(SNAPSHOT_BYTES, "1");
        try {
            return node.open(ScriptedPeer.PATIENCE);
        } finally {
            System.clearProperty(SNAPSHOT_BYTES);
        }
    }

    /** Returns a peer with a new connection. */
    private ScriptedPeer peer(String name) throws IOException {
        ScriptedPeer peer = new ScriptedPeer(name, node.member);
        peers.add(peer);
        return peer;
    }

    private void restart() throws IOException {
        node.stop();
        await("the end of the node").until(node.log()::hasEnded);
        open().resume(TestNode.GROUP);
    }

    private static List<LogEntry> without(int lastEntries) {
        return LOG.subList(0, LOG.size() - lastEntries);
    }

    private static ReplayedState stateAfter(List<LogEntry> log) {
        ReplayedState state = new ReplayedState();
        log.stream()
                .filter(entry -> entry.getType() == EntryType.ENTRY_TYPE_DATA)
                .forEach(entry -> state.apply(entry.getId().getIndex(), JournalLogStorage.bytes(entry.getData())));
        return state;
    }

    private static LockMachine machineAfter(List<LogEntry> log) throws IOException {
        ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
        stateAfter(log).writeTo(snapshot);
        return LockMachine.restore(snapshot.toByteArray(), 0);
    }

    private SnapshotReader snapshotOf(ScriptedPeer leader, List<LogEntry> log) throws IOException {
        RaftSnapshotStorage files =
                RaftSnapshotStorage.open(folder.resolve("leader"), 1, Runnable::run, SnapshotStep.Listener.NONE);
        files.setServerAddr(leader.id().getEndpoint());
        SnapshotDraft draft = files.create();
        draft.write(
                SnapshotMeta.newBuilder()
                        .setLastIncludedIndex(log.size())
                        .setLastIncludedTerm(log.get(log.size() - 1).getId().getTerm())
                        .addAllPeers(MEMBERS)
                        .build(),
                stateAfter(log)::writeTo);
        files.store(draft);
        return Objects.requireNonNull(files.open());
    }

    /** Sends the entries after an index until the node has applied at least as many commands, and returns its state. */
    private LockMachine replicate(ScriptedPeer leader, long term, List<LogEntry> log, int after) throws IOException {
        long commands = machineAfter(log).lastIndex();
        await("the node to take the entries")
                .until(() -> leader.append(term, log, after).join());
        await("the node to apply the entries")
                .until(() -> node.state().length > 0
                        && LockMachine.restore(node.state(), 0).lastIndex() >= commands);
        return LockMachine.restore(node.state(), 0);
    }

    @Test
    void S12_aNodeElectsOneLeaderInATerm_thoughItRestarts() throws IOException {
        assertThat(peer("x").askForVote(5, LOG).join()).isTrue();
        restart();
        ScriptedPeer rival = peer("y");
        assertThat(rival.askForVote(5, LOG).join())
                .as("a second vote in term 5")
                .isFalse();
        assertThat(rival.askForVote(6, LOG).join()).isTrue();
    }

    @Test
    void S12_aNodeTakesNoEntriesFromAFormerLeader_thoughItRestarts() throws IOException {
        assertThat(peer("y").append(5, List.of(), 0).join()).isTrue();
        restart();
        assertThat(peer("x").append(4, LOG, 0).join())
                .as("entries of term 4 after term 5")
                .isFalse();
    }

    @Test
    void S12_aNodeElectsNoCandidateThatLacksAConfirmedEntry_thoughItRestarts() throws IOException {
        replicate(peer("x"), 2, LOG, 0);
        restart();
        ScriptedPeer candidate = peer("y");
        assertThat(candidate.askForVote(3, without(1)).join()).isFalse();
        assertThat(candidate.askForVote(3, LOG).join()).isTrue();
    }

    @Test
    void S12_aNodeConfirmsVotesAndEntriesOnlyWhenItsDiskHasThem() throws IOException {
        ScriptedPeer leader = peer("x");
        // The term comes first, so that only the vote and the entries remain to be written.
        assertThat(leader.append(2, without(1), 0).join()).isTrue();
        node.disk.hang();
        assertWaitsForTheDisk(leader.append(2, LOG, LOG.size() - 1));
        node.disk.hang();
        assertWaitsForTheDisk(leader.askForVote(2, LOG));
    }

    private void assertWaitsForTheDisk(CompletableFuture<Boolean> response) {
        aMomentFor(response::isDone);
        assertThat(response).isNotDone();
        node.disk.repair();
        assertThat(response.join()).isTrue();
    }

    @Test
    void S12_aReceivedSnapshotIsOnTheDiskBeforeTheNodeConfirmsIt() throws Exception {
        ScriptedPeer leader = peer("x");
        try (SnapshotReader snapshot = snapshotOf(leader, LOG)) {
            RealSyncs.during(
                            node.directory
                                    .resolve(LegacyJournalConverter.JRAFT_DIRECTORY)
                                    .resolve("snapshot"),
                            () -> leader.install(2, snapshot).join())
                    .assertDurable();
        }
        restart();
        assertThat(node.state()).isEqualTo(machineAfter(LOG).snapshot());
        assertThat(peer("y").askForVote(3, without(1)).join()).isFalse();
    }

    /** The next leader knows nothing of the snapshot, and sends the entries that it contains. */
    @ParameterizedTest
    @EnumSource(names = {"RECEIVE", "CHECK", "RENAME", "REPORT"})
    void S12_aNodeHasEachConfirmedWriteOnce_afterANewLeaderHasCancelledItsDownload(SnapshotStep step)
            throws IOException {
        Set<SnapshotStep> reached = ConcurrentHashMap.newKeySet();
        CompletableFuture<Void> released = new CompletableFuture<>();
        node.steps = next -> {
            if (reached.add(next) && next == step) {
                released.join();
            }
        };
        ScriptedPeer former = peer("x");
        ScriptedPeer next = peer("y");
        try (SnapshotReader snapshot = snapshotOf(former, without(1))) {
            CompletableFuture<?> download = former.install(2, snapshot);
            await(step.name()).until(() -> reached.contains(step));
            assertThat(next.append(3, List.of(), 0).join()).isTrue();
            // Another thread cancels the download.
            aMomentFor(download::isDone);
            released.complete(null);
            download.join();
        } finally {
            released.complete(null);
        }

        List<LogEntry> early = without(WRITES / 2);
        if (replicate(next, 3, early, 0).lastIndex() == machineAfter(early).lastIndex()) {
            await("the node's own snapshot").until(() -> reached.contains(SnapshotStep.REBUILD));
        }
        replicate(next, 3, LOG, early.size());
        restart();

        LockMachine found = replicate(peer("z"), 4, LOG, LOG.size());
        LockMachine expected = machineAfter(LOG);
        assertThat(found.records("", "", WRITES, Long.MAX_VALUE))
                .hasSize(WRITES)
                .isEqualTo(expected.records("", "", WRITES, Long.MAX_VALUE));
        assertThat(found.snapshot()).isEqualTo(expected.snapshot());
    }
}
