package io.claviger.server.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.ServerAddress;
import io.claviger.engine.Command;
import io.claviger.server.ClusterConfig;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.port.NodePort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs three logs with JRaft in this process, on disks that are slow, full or hanging. */
@Tag("full")
@Timeout(value = 150, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RaftLogE2eTest {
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

    private static void await(BooleanSupplier condition) throws InterruptedException {
        while (!condition.getAsBoolean()) {
            Thread.sleep(10);
        }
    }

    private void found() throws Exception {
        a.open().found(TestNode.GROUP);
        await(a::serves);
    }

    private void add(TestNode... others) throws Exception {
        List<Member> members = new ArrayList<>(a.log().members());
        for (TestNode other : others) {
            other.open().join(TestNode.GROUP);
            members.add(other.member);
        }
        a.log().setMembers(a.log().members(), members);
        awaitEqualLogs(a);
    }

    private static void awaitEqualLogs(TestNode leader) throws InterruptedException {
        await(() -> leader.log().members().stream()
                .filter(member -> !member.peer().equals(leader.member.peer()))
                .map(member -> leader.log().gauges().link(member.peer()))
                .allMatch(link -> link.stored() == leader.log().lastStored() && link.silentMillis() < 200));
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
        await(() -> all.stream().anyMatch(TestNode::serves));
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
        NodePort port = new NodePort(c.member, null, ClusterConfig.DEFAULT_ELECTION_TIMEOUT);
        try {
            port.join(TestNode.GROUP.toString());
            port.listen(question -> "", late);
            await(() -> (a.confirms(new Command.Tick()) || b.confirms(new Command.Tick())) && late.isDone);
        } finally {
            port.close();
        }
        c.resume();
        await(() -> keepsUp(c));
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
        await(() -> (a.serves() || b.serves()) && snapshots.get() > 4);
        c.resume();
        await(() -> keepsUp(c));
        assertThat(downloads).hasValueGreaterThan(1);
    }

    @Test
    void aFullLeaderPassesTheLeadOn_andTakesPartAgainWhenItHasSpace() throws Exception {
        a.disk.fill();
        b.disk.fill();
        found();
        add(b, c);
        await(c::serves);
        assertThat(b.leaderships).hasValue(0);
        a.disk.repair();
        awaitEqualLogs(c);
        c.stop();
        await(a::serves);
    }

    @Test
    void aFullFollowerDoesNotLeadWhileAnotherNodeCan() throws Exception {
        b.disk.fill();
        found();
        add(b, c);
        a.log().passLeadershipOn();
        await(c::serves);
        awaitEqualLogs(c);
        // JRaft itself tells a follower to take over when it stops.
        c.stop();
        await(a::serves);
        c.resume();
        awaitEqualLogs(a);
        for (TestNode node : List.of(b, c, a)) {
            node.stop();
        }
        c.open();
        b.resume();
        c.log().resume(TestNode.GROUP);
        await(c::serves);
        assertThat(b.leaderships).hasValue(0);
    }

    @Test
    void aFullNodeLeadsIfNoOtherNodeCan() throws Exception {
        all.forEach(node -> node.disk.fill());
        found();
        add(b, c);
        a.stop();
        await(() -> b.serves() || c.serves());
    }

    @Test
    void aLeaderWhoseDiskHangsPassesTheLeadOn() throws Exception {
        found();
        add(b, c);
        a.disk.hang();
        await(() -> !a.serves());
        await(() -> b.serves() || c.serves());
        assertThat(a.log().members()).hasSize(3);
        a.disk.repair();
        awaitEqualLogs(b.log().leads() ? b : c);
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
            await(() -> {
                a.log().passLeadershipOn();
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
        LogGauges gauges = a.log().gauges();
        long before = gauges.link("c-1").stored();
        c.stop();
        await(a::serves);
        await(() ->
                gauges.link("c-1").silentMillis() > 500 && gauges.link("b-1").silentMillis() < 500);
        assertThat(a.log().leader()).isEqualTo("a-1");
        assertThat(gauges.link("b-1").stored()).isGreaterThan(before);
        assertThat(gauges.link("c-1").stored()).isEqualTo(before).isPositive();
    }

    @Test
    void S12_aNodeWithADamagedOrMissingSnapshotDoesNotStart() throws Exception {
        System.setProperty(SNAPSHOT_BYTES, "2000");
        found();
        Path files = a.directory.resolve(FormerJournal.ENGINE);
        await(() -> a.serves()
                && Objects.requireNonNull(files.resolve("journal/snapshot")
                                        .toFile()
                                        .list())
                                .length
                        > 1);
        a.stop();
        Path state;
        try (Stream<Path> found = Files.walk(files)) {
            state = found.filter(file ->
                            file.endsWith(NodeMachine.FILE) && file.toString().contains("snapshot_"))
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
