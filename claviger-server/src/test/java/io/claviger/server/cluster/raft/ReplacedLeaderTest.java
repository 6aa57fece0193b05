package io.claviger.server.cluster.raft;

import static io.claviger.fixtures.Await.aMomentFor;
import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.RecordView;
import io.claviger.engine.SessionKind;
import io.claviger.server.sequencer.CommandSequencer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongFunction;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Holds the network of a leader until the other two nodes have replaced it. Its election timeout is long, so it still believes
 * that it leads, like a leader whose clock has stopped. The tests look at the answers of both leaders.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init")
class ReplacedLeaderTest {
    private static final String KEY = "release";

    private final List<TestNode> all = new ArrayList<>();
    private long sessions;

    private Event.Granted formerGrant;
    private Event.Granted nextGrant;
    private Event.Reply rivalsResponse;
    private Duration rivalsDelay;
    private long newestVersion;
    private CompletableFuture<Optional<RecordView>> formerRead;
    private CompletableFuture<Event.Reply> formerWrite;

    @BeforeAll
    void replaceTheLeader(@TempDir Path folder) throws IOException {
        for (String name : List.of("a", "b", "c")) {
            all.add(new TestNode(folder, name));
        }
        TestNode a = all.get(0);
        List<TestNode> others = all.subList(1, all.size());
        a.open(Duration.ofMinutes(1)).bootstrap(TestNode.GROUP);
        await("a leader").until(a::serves);
        for (TestNode other : others) {
            other.open().join(TestNode.GROUP);
        }
        await("three members").until(this::addMembers);

        long began = System.nanoTime();
        confirm(all, Event.RecordPut.class, ReplacedLeaderTest::put);
        formerGrant = confirm(all, Event.Granted.class, session -> acquire(session, "lock-" + session));
        CommandSequencer former = lead(a, others);
        CompletableFuture<Void> network = a.pauseNetwork();
        try {
            newestVersion = confirm(others, Event.RecordPut.class, ReplacedLeaderTest::put)
                    .version();
            nextGrant = confirm(others, Event.Granted.class, session -> acquire(session, "lock-" + session));
            rivalsResponse = confirm(others, Event.Reply.class, session -> acquire(session, formerGrant.name()));
            rivalsDelay = Duration.ofNanos(System.nanoTime() - began);

            formerRead = former.query(machine -> machine.record(KEY)).toCompletableFuture();
            formerWrite = former.submit(put(formerGrant.session())).toCompletableFuture();
            aMomentFor(() -> formerRead.isDone() && formerWrite.isDone());
        } finally {
            network.complete(null);
        }
        await("the answers of the former leader").until(() -> formerRead.isDone() && formerWrite.isDone());
    }

    @AfterAll
    void end() {
        all.forEach(TestNode::end);
        assertThat(all).flatMap(node -> node.failures).isEmpty();
    }

    /** On a busy machine, the leader can change at any time. So this method and the next two try until they succeed. */
    private boolean addMembers() {
        RaftLog leader = all.stream()
                .map(TestNode::log)
                .filter(RaftLog::leads)
                .findFirst()
                .orElse(all.get(0).log());
        try {
            leader.setMembers(
                    leader.members(), all.stream().map(node -> node.member).toList());
            return true;
        } catch (IOException deposed) {
            return false;
        }
    }

    private static CommandSequencer lead(TestNode node, List<TestNode> others) {
        AtomicReference<CommandSequencer> leading = new AtomicReference<>();
        await("the lead of " + node.member.node()).until(() -> {
            others.forEach(other -> other.log().transferLeadership());
            leading.set(node.sequencer());
            return leading.get() != null && node.serves();
        });
        return Objects.requireNonNull(leading.get());
    }

    /** Submits a command in a new session that is bound to a connection, like that of a text client. */
    private <T extends Event.Reply> T confirm(List<TestNode> nodes, Class<T> expected, LongFunction<Command> command) {
        AtomicReference<Event.Reply> response = new AtomicReference<>();
        await("a confirmed command")
                .until(() -> nodes.stream()
                        .map(TestNode::sequencer)
                        .filter(Objects::nonNull)
                        .anyMatch(leader -> {
                            long session = ++sessions;
                            var unused = leader.submit(new Command.OpenSession(
                                    session, SessionKind.CONNECTION, 0, new OwnerKey(0, session), "test"));
                            response.set(leader.submit(command.apply(session))
                                    .toCompletableFuture()
                                    .orTimeout(10, TimeUnit.SECONDS)
                                    .exceptionally(deposed -> null)
                                    .join());
                            return expected.isInstance(response.get()) && !(response.get() instanceof Event.Rejected);
                        }));
        return expected.cast(Objects.requireNonNull(response.get()));
    }

    private static Command put(long session) {
        return new Command.PutRecord(
                Origin.unnumbered(session), KEY, Bytes.EMPTY, 0, Command.ANY_VERSION, Optional.empty());
    }

    private static Command acquire(long session, String name) {
        return new Command.Acquire(
                Origin.unnumbered(session), name, new OwnerKey(1, session), 1, 1, 0, Command.Waiting.NEVER);
    }

    @Test
    void K6_theFormerLeaderAnswersNoReadWithAReplacedValue() {
        if (!formerRead.isCompletedExceptionally()) {
            assertThat(formerRead.join().orElseThrow().version()).isGreaterThanOrEqualTo(newestVersion);
        }
    }

    @Test
    void S12_theFormerLeaderConfirmsNoWrite() {
        assertThat(formerWrite).isCompletedExceptionally();
    }

    @Test
    void S18_theNextLeaderGivesTheLockOfATextClientToNoOtherClientWithinTwentySeconds() {
        assertThat(rivalsResponse instanceof Event.Granted && rivalsDelay.toSeconds() < 20)
                .as("a second holder after %s", rivalsDelay)
                .isFalse();
    }

    @Test
    void S12_theNextLeaderGrantsAGreaterToken() {
        assertThat(nextGrant.token()).isGreaterThan(formerGrant.token());
    }
}
