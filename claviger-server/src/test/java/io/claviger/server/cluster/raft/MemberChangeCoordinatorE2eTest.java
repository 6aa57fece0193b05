package io.claviger.server.cluster.raft;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.claviger.server.cluster.port.Member;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Changes the members of a, b and c with JRaft in this process, on disks that are slow or hang. Node a leads. */
@Tag("full")
@Timeout(value = 150, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MemberChangeCoordinatorE2eTest {
    /** The timeout of the class ends a wait. */
    private static final ConditionFactory WAIT = await().forever().pollInterval(Duration.ofMillis(10));

    private final TestNode a;
    private final TestNode b;
    private final TestNode c;
    private final TestNode d;
    private final List<TestNode> all;
    private final AtomicLong skippedNanos = new AtomicLong();

    MemberChangeCoordinatorE2eTest(@TempDir Path folder) throws IOException {
        a = new TestNode(folder, "a");
        b = new TestNode(folder, "b");
        c = new TestNode(folder, "c");
        d = new TestNode(folder, "d");
        all = List.of(a, b, c, d);
    }

    @BeforeEach
    void found() throws Exception {
        a.open().bootstrap(TestNode.GROUP);
        WAIT.until(a::serves);
        for (TestNode other : List.of(b, c, d)) {
            other.open().join(TestNode.GROUP);
        }
        assertThat(begin(change(), a, b, c).get()).isEmpty();
    }

    @AfterEach
    void end() {
        all.forEach(node -> node.disk.repair());
        all.forEach(TestNode::end);
        assertThat(all).flatMap(node -> node.failures).isEmpty();
    }

    private MemberChangeHandle change() {
        return new MemberChangeHandle(
                () -> System.nanoTime() + skippedNanos.get(),
                () -> CompletableFuture.supplyAsync(a::serves, task -> new Thread(task).start()));
    }

    private void replace(MemberChangeHandle change, TestNode... members) throws IOException {
        List<Member> next = Stream.of(members).map(node -> node.member).toList();
        a.log().coordinator().replace(a.log().members(), next, change);
    }

    /** Completes with the problem, or with an empty text. */
    private CompletableFuture<String> begin(MemberChangeHandle change, TestNode... members) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        replace(change, members);
                        return "";
                    } catch (IOException failed) {
                        return String.valueOf(failed.getMessage());
                    }
                },
                task -> new Thread(task).start());
    }

    /** Lets the disk of d hang while JRaft still gets answers to its heartbeats. */
    private CompletableFuture<String> beginStalledAdd(MemberChangeHandle change) throws Exception {
        assertThat(begin(change(), a, b, c, d).get()).isEmpty();
        assertThat(begin(change(), a, b, c).get()).isEmpty();
        d.disk.hang();
        CompletableFuture<String> result = begin(change, a, b, c, d);
        WAIT.until(() -> !change.joining().isEmpty());
        return result;
    }

    @Test
    void aSlowNodeIsAddedUnderSteadyWrites() throws Exception {
        AtomicBoolean isWriting = new AtomicBoolean(true);
        Thread writer = new Thread(() -> {
            while (isWriting.get()) {
                a.serves();
            }
        });
        d.disk.slowDown(Duration.ofMillis(400));
        writer.start();
        try {
            replace(change(), a, b, c, d);
        } finally {
            isWriting.set(false);
            writer.join();
        }
        assertThat(a.log().members()).contains(d.member);
    }

    @Test
    void aStalledChangeIsCancelled_andCanBeRepeated() throws Exception {
        MemberChangeHandle change = change();
        CompletableFuture<String> result = beginStalledAdd(change);
        change.stop("cancelled");
        assertThat(result.get()).isEqualTo("cancelled. The members are unchanged");
        assertThat(a.log().members()).hasSize(3);
        d.disk.repair();
        replace(change(), a, b, c, d);
        assertThat(a.log().members()).hasSize(4);
    }

    @Test
    void aStalledChangeIsGivenUp_andTheLeadCanBePassedOnAgain() throws Exception {
        CompletableFuture<String> result = beginStalledAdd(change());
        WAIT.until(() -> {
            skippedNanos.addAndGet(TimeUnit.SECONDS.toNanos(1));
            return result.isDone();
        });
        assertThat(result.get()).startsWith("node d ").contains("no closer", "The members are unchanged");
        WAIT.until(() -> {
            a.log().transferLeadership();
            return b.serves() || c.serves();
        });
    }

    @Test
    void aChangeEndsWithItsLeader() throws Exception {
        CompletableFuture<String> result = beginStalledAdd(change());
        a.stop();
        assertThat(result.get()).isEqualTo(MemberChangeCoordinator.DEPOSED);
        WAIT.until(() -> b.serves() || c.serves());
        // The copy of the members on b can be older than the change of leader, and still have d from its first time.
        WAIT.until(() -> b.log().members().equals(List.of(a.member, b.member, c.member)));
    }

    @Test
    void aDiskThatHangsUnnoticedDoesNotCountForTheMajority() throws Exception {
        c.disk.hang();
        assertThatIOException()
                .isThrownBy(() -> replace(change(), a, c))
                .withMessageContainingAll("would lose its majority", "node c ");
        assertThat(a.serves()).isTrue();
    }

    @Test
    void aMajorityElectsALeaderThoughOneNodeHasMissedChanges() throws Exception {
        c.stop();
        replace(change(), a, b, c, d);
        replace(change(), a, c, d);
        b.stop();
        a.stop();
        // When it stops, a leader tells a follower to skip the pre-vote.
        d.stop();
        d.resume();
        c.resume();
        WAIT.until(d::serves);
        WAIT.until(() -> c.log().members().contains(d.member));
    }
}
