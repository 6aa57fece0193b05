package io.claviger.server.cluster.raft;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotResponse;
import com.google.protobuf.Message;
import io.claviger.ServerAddress;
import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.LockMachine;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.SessionKind;
import io.claviger.server.ClusterConfig;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.port.PeerTransport;
import io.claviger.server.log.SynchronousWal;
import io.claviger.testkit.internal.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.commons.io.FileUtils;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs three logs with JRaft in this process, on disks that are slow, full or hanging. */
@Tag("full")
@Timeout(value = 150, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RaftLogE2eTest {
    /** The timeout of the class ends a wait. */
    private static final ConditionFactory WAIT = await().forever().pollInterval(Duration.ofMillis(10));

    private static final String SNAPSHOT_BYTES = "claviger.cluster.snapshot-bytes";

    private final TestNode a;
    private final TestNode b;
    private final TestNode c;
    private final List<TestNode> all;

    RaftLogE2eTest(@TempDir Path folder) throws IOException {
        a = new TestNode(folder, "a");
        b = new TestNode(folder, "b");
        c = new TestNode(folder, "c");
        all = List.of(a, b, c);
    }

    @AfterEach
    void end() {
        System.clearProperty(SNAPSHOT_BYTES);
        all.forEach(node -> node.disk.repair());
        all.forEach(TestNode::end);
        assertThat(all).flatMap(node -> node.failures).isEmpty();
    }

    private void found() throws Exception {
        a.open().bootstrap(TestNode.GROUP);
        WAIT.until(a::serves);
    }

    private void add(TestNode... others) throws Exception {
        List<Member> members = new ArrayList<>(a.log().members());
        for (TestNode other : others) {
            other.open().join(TestNode.GROUP);
            members.add(other.member);
        }
        a.log().setMembers(a.log().members(), members);
        WAIT.until(() -> hasEqualLogs(a));
    }

    private static boolean hasEqualLogs(TestNode leader) {
        return leader.log().members().stream()
                .filter(member -> !member.peer().equals(leader.member.peer()))
                .map(member -> leader.log().gauges().replicationStatus(member.peer()))
                .allMatch(link -> link.matchIndex() == leader.log().lastStored() && link.silentMillis() < 200);
    }

    @Test
    void nodesWithSlowDisksElectALeader() throws Exception {
        found();
        add(b, c);
        for (TestNode node : List.of(b, c, a)) {
            node.stop();
        }
        for (TestNode node : all) {
            node.open();
            node.disk.slowDown(Duration.ofMillis(300));
        }
        for (TestNode node : all) {
            node.log().resume(TestNode.GROUP);
        }
        WAIT.until(() -> all.stream().anyMatch(TestNode::serves));
    }

    /** Makes a write, and returns whether the follower has all entries before it. */
    private boolean keepsUp(TestNode follower) {
        return all.stream().anyMatch(node -> {
            long before = node.log().lastStored();
            return node.serves() && follower.log().lastStored() >= before;
        });
    }

    @Test
    void aFollowerCatchesUpAfterItsRefusalHasCrossedTheOfferOfASnapshot() throws Exception {
        System.setProperty(SNAPSHOT_BYTES, "8000");
        found();
        add(b, c);
        c.stop();
        LateFollower late = new LateFollower();
        PeerTransport port = new PeerTransport(c.member, null, ClusterConfig.DEFAULT_ELECTION_TIMEOUT);
        try {
            port.join(TestNode.GROUP.toString());
            port.listen(question -> "", late);
            WAIT.until(() -> (a.confirms(new Command.Tick()) || b.confirms(new Command.Tick())) && late.isDone);
        } finally {
            port.close();
        }
        c.resume();
        WAIT.until(() -> keepsUp(c));
    }

    @Test
    void aFollowerCatchesUpAfterAnUncheckedExceptionInItsDownload() throws Exception {
        System.setProperty(SNAPSHOT_BYTES, "8000");
        found();
        add(b, c);
        c.stop();
        AtomicInteger snapshots = new AtomicInteger();
        AtomicInteger downloads = new AtomicInteger();
        a.steps = step -> snapshots.addAndGet(step == SnapshotStep.REPORT ? 1 : 0);
        c.steps = step -> {
            if (step == SnapshotStep.PREPARE && downloads.incrementAndGet() == 1) {
                throw new UncheckedIOException(new IOException("the directory cannot be listed"));
            }
        };
        WAIT.until(() -> (a.serves() || b.serves()) && snapshots.get() > 4);
        c.resume();
        WAIT.until(() -> keepsUp(c));
        assertThat(downloads).hasValueGreaterThan(1);
    }

    @Test
    void aFullLeaderPassesTheLeadOn_andTakesPartAgainWhenItHasSpace() throws Exception {
        a.disk.fill();
        b.disk.fill();
        found();
        add(b, c);
        WAIT.until(c::serves);
        assertThat(b.leaderships).hasValue(0);
        a.disk.repair();
        WAIT.until(() -> hasEqualLogs(c));
        c.stop();
        WAIT.until(a::serves);
    }

    @Test
    void aFullFollowerDoesNotLeadWhileAnotherNodeCan() throws Exception {
        b.disk.fill();
        found();
        add(b, c);
        a.log().transferLeadership();
        WAIT.until(c::serves);
        WAIT.until(() -> hasEqualLogs(c));
        // JRaft itself tells a follower to take over when it stops.
        c.stop();
        WAIT.until(a::serves);
        c.resume();
        WAIT.until(() -> hasEqualLogs(a));
        for (TestNode node : List.of(b, c, a)) {
            node.stop();
        }
        c.open();
        b.resume();
        c.log().resume(TestNode.GROUP);
        WAIT.until(c::serves);
        assertThat(b.leaderships).hasValue(0);
    }

    @Test
    void aFullNodeLeadsIfNoOtherNodeCan() throws Exception {
        all.forEach(node -> node.disk.fill());
        found();
        add(b, c);
        a.stop();
        WAIT.until(() -> b.serves() || c.serves());
    }

    private static Command put(String key) {
        return new Command.PutRecord(Origin.unnumbered(1), key, Bytes.EMPTY, 0, Command.ANY_VERSION, Optional.empty());
    }

    /** Returns whether the leader confirms a renewal, but no new record. */
    private static boolean refusesNewData(TestNode leader) {
        return !leader.confirms(put("new")) && leader.confirms(new Command.RenewSession(Origin.unnumbered(1)));
    }

    @Test
    void L20_theLeaderRefusesNewDataWhileTheNodesWithSpaceAreNoMajority() throws Exception {
        b.disk.fill();
        c.disk.fill();
        found();
        WAIT.until(() -> a.confirms(new Command.OpenSession(1, SessionKind.KEPT, 0, new OwnerKey(1, 1), "")));
        WAIT.until(() -> a.confirms(put("old")));
        add(b, c);

        WAIT.until(() -> refusesNewData(a));
        assertThat(a.confirms(put("refused"))).isFalse();
        WAIT.until(() -> a.confirms(
                new Command.DeleteRecord(Origin.unnumbered(1), "old", Command.ANY_VERSION, Optional.empty())));

        c.disk.repair();
        WAIT.until(() -> a.confirms(put("with one full disk")));
        c.stop();
        WAIT.until(() -> refusesNewData(a));
        b.disk.repair();
        WAIT.until(() -> a.confirms(put("with one node down")));

        WAIT.until(() -> Arrays.equals(a.state(), b.state()));
        assertThat(LockMachine.restore(b.state(), 0).record("refused")).isEmpty();
        assertThat(b.leaderships).hasValue(0);
    }

    @Test
    void aFollowerConfirmsASnapshotThatIsOlderThanItsState(@TempDir Path copy) throws Exception {
        System.setProperty(SNAPSHOT_BYTES, "2000");
        found();
        System.clearProperty(SNAPSHOT_BYTES);
        add(b);
        long joined = b.log().lastStored();
        WAIT.until(() -> a.serves() && a.log().digests().snapshotIndex() > joined);
        WAIT.until(() -> hasEqualLogs(a));
        a.stop();
        FileUtils.copyDirectory(
                a.directory
                        .resolve(LegacyJournalConverter.JRAFT_DIRECTORY)
                        .resolve("snapshot")
                        .toFile(),
                copy.toFile());
        a.resume();
        WAIT.until(() -> a.serves() || b.serves());
        WAIT.until(() -> {
            b.log().transferLeadership();
            return a.serves();
        });
        WAIT.until(() -> Arrays.equals(a.state(), b.state()));

        RaftSnapshotStorage former = RaftSnapshotStorage.open(copy, 1, Runnable::run, SnapshotStep.Listener.NONE);
        former.setServerAddr(PeerRpcFactory.peer(a.member).getEndpoint());
        try (PinnedSnapshotReader old = Objects.requireNonNull(former.open())) {
            assertThat(b.log().digests().snapshotIndex())
                    .isLessThan(old.snapshot().index());
            WAIT.until(() -> offer(old) instanceof InstallSnapshotResponse response && response.getSuccess());
        }
        WAIT.until(() -> keepsUp(b));
    }

    /** Offers a snapshot to b in the name of a, and returns the answer. */
    private Message offer(PinnedSnapshotReader snapshot) {
        b.log().transferLeadership();
        Message offer = InstallSnapshotRequest.newBuilder()
                .setGroupId(JRaftGlobalSettings.GROUP)
                .setServerId(PeerRpcFactory.peer(a.member).toString())
                .setPeerId(PeerRpcFactory.peer(b.member).toString())
                .setTerm(a.log().leads() ? a.log().leaderTerm().term() : 0)
                .setMeta(snapshot.load())
                .setUri(snapshot.generateURIForCopy())
                .build();
        CompletableFuture<byte[]> response = new CompletableFuture<>();
        a.log().port().call(b.member, RaftMessageCodec.encode(offer, DiskState.READY), 120_000, response);
        return response.thenApply(RaftMessageCodec::decode)
                .exceptionally(lost -> offer)
                .join();
    }

    /** The members were a, b, c and d, and d is down. So b and c need the vote of a, which has the longest log. */
    @Test
    void aMajorityElectsALeaderAfterANodeHasStoredItsOwnRemovalAlone() throws Exception {
        PeerId d = PeerRpcFactory.peer(new Member("d-1", new ServerAddress("127.0.0.1", FreePorts.next())));
        List<PeerId> after = List.of(PeerRpcFactory.peer(b.member), PeerRpcFactory.peer(c.member), d);
        List<PeerId> before = Stream.concat(Stream.of(PeerRpcFactory.peer(a.member)), after.stream())
                .toList();
        for (TestNode node : all) {
            try (SynchronousWal journal = node.disk.open(node.directory
                    .resolve(LegacyJournalConverter.JRAFT_DIRECTORY)
                    .resolve("journal"))) {
                JournalLogStorage storage = new JournalLogStorage(journal, new RaftJournalIndex(), new DiskEvents());
                storage.vote(2, PeerRpcFactory.peer(a.member));
                storage.appendEntries(List.of(members(1, before, null), members(2, after, before)));
                if (node.equals(a)) {
                    storage.appendEntry(members(3, after, null));
                }
            }
            node.resume();
        }

        WAIT.until(() -> b.serves() || c.serves());

        WAIT.until(() -> b.log().formerMembers().isEmpty());
        assertThat(b.log().members()).extracting(Member::node).containsExactly("b", "c", "d");
    }

    private static LogEntry members(long index, List<PeerId> members, @Nullable List<PeerId> former) {
        LogEntry entry = new LogEntry(EntryType.ENTRY_TYPE_CONFIGURATION);
        entry.setId(new LogId(index, 2));
        entry.setPeers(members);
        entry.setOldPeers(former);
        return entry;
    }

    @Test
    void aLeaderWhoseDiskHangsPassesTheLeadOn() throws Exception {
        found();
        add(b, c);
        a.disk.hang();
        WAIT.until(() -> !a.serves());
        WAIT.until(() -> b.serves() || c.serves());
        assertThat(a.log().members()).hasSize(3);
        a.disk.repair();
        WAIT.until(() -> hasEqualLogs(b.log().leads() ? b : c));
    }

    @Test
    void aNodeLeadsThoughTheLogSpellsItsAddressDifferently() throws Exception {
        found();
        b.open().join(TestNode.GROUP);
        Member named = new Member(
                b.member.peer(),
                new ServerAddress("localhost", b.member.address().port()));
        a.log().setMembers(a.log().members(), List.of(a.member, named));
        for (int start = 0; start < 2; start++) {
            WAIT.until(() -> {
                a.log().transferLeadership();
                return b.serves();
            });
            b.stop();
            b.resume();
        }
        assertThat(b.log().joinedMembers()).containsExactly(a.member, named);
    }

    @Test
    void theLeaderKnowsTheSilenceAndTheLastEntryOfEachMember() throws Exception {
        found();
        add(b, c);
        RaftLogGauges gauges = a.log().gauges();
        long before = gauges.replicationStatus("c-1").matchIndex();
        c.stop();
        WAIT.until(a::serves);
        WAIT.until(() -> gauges.replicationStatus("c-1").silentMillis() > 500
                && gauges.replicationStatus("b-1").silentMillis() < 500);
        assertThat(a.log().leader()).isEqualTo("a-1");
        assertThat(gauges.replicationStatus("b-1").matchIndex()).isGreaterThan(before);
        assertThat(gauges.replicationStatus("c-1").matchIndex())
                .isEqualTo(before)
                .isPositive();
    }

    @Test
    void S12_aNodeWithADamagedOrMissingSnapshotDoesNotStart() throws Exception {
        System.setProperty(SNAPSHOT_BYTES, "2000");
        found();
        Path files = a.directory.resolve(LegacyJournalConverter.JRAFT_DIRECTORY);
        WAIT.until(() -> a.serves()
                && Objects.requireNonNull(files.resolve("journal/snapshot")
                                        .toFile()
                                        .list())
                                .length
                        > 1);
        a.stop();
        Path state;
        try (Stream<Path> found = Files.walk(files)) {
            state = found.filter(file -> file.endsWith(RaftStateMachine.STATE_FILE)
                            && file.toString().contains("snapshot_"))
                    .max(Comparator.comparing(file -> file.toFile().lastModified()))
                    .orElseThrow();
        }
        byte[] content = Files.readAllBytes(state);
        content[content.length / 2]++;
        Files.write(state, content);
        assertThatThrownBy(a::resume).hasMessageContainingAll(state + " is damaged", "claviger cluster replace a");
        a.stop();
        Files.move(files.resolve("snapshot"), files.resolve("lost"));
        assertThatThrownBy(a::resume).hasMessageContainingAll("is missing", "claviger cluster replace a");
    }
}
