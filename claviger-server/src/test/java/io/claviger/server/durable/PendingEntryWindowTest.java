package io.claviger.server.durable;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Command;
import io.claviger.engine.Command.Waiting;
import io.claviger.engine.EngineObserver;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.Rejection;
import io.claviger.engine.SessionKind;
import io.claviger.test.VirtualTime;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the window through the sequencer of a cluster's leader. */
@SuppressWarnings("MemberName")
class PendingEntryWindowTest {
    private static final Duration TTL = Duration.ofSeconds(15);
    private static final Duration DISTANT = Duration.ofMillis(50);

    private final VirtualTime time = new VirtualTime();
    private final ArrayDeque<Runnable> turns = new ArrayDeque<>();
    private final MemoryLog log = MemoryLog.ofCluster();
    private final ReplicatedSequencer sequencer = LogRecovery.start(
            turns::add,
            () -> true,
            time,
            log,
            Duration.ofMinutes(10),
            halt -> {
                throw new AssertionError(halt);
            },
            EngineObserver.NONE);
    private long keys;

    PendingEntryWindowTest() throws IOException {}

    /** The founder of a cluster is its only member at first, so its first commits are fast. */
    @BeforeEach
    void found() {
        submit(new Command.OpenSession(1, SessionKind.TIMED, TTL.toNanos(), new OwnerKey(9, 0), "client"));
        log.fast = false;
    }

    private void turn() {
        while (!turns.isEmpty()) {
            turns.remove().run();
        }
    }

    private CompletableFuture<Event.Reply> submit(Command command) {
        CompletableFuture<Event.Reply> reply = sequencer.submit(command).toCompletableFuture();
        turn();
        return reply;
    }

    private CompletableFuture<Event.Reply> acquire() {
        keys++;
        return submit(
                new Command.Acquire(Origin.unnumbered(1), "x" + keys, new OwnerKey(9, keys), 1, 1, 0, Waiting.QUEUE));
    }

    private List<CompletableFuture<Event.Reply>> acquire(int count) {
        List<CompletableFuture<Event.Reply>> replies = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            replies.add(acquire());
        }
        return replies;
    }

    private void commitAll() {
        while (log.waiting() > 0) {
            log.write();
            turn();
        }
    }

    /** Lets all commits take this long, until the earlier ones are forgotten. */
    private void setDistance(Duration commit) {
        for (int i = 0; i < 3; i++) {
            time.advance(Duration.ofSeconds(5));
            submit(new Command.RenewSession(Origin.unnumbered(1)));
            acquire();
            time.advance(commit);
            commitAll();
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 2", "1400, 2", "2000, 4", "20000, 40", "100000, 64", "300000, 2"})
    void moreDistantNodesGetMoreEntries(int micros, int entries) {
        setDistance(Duration.ofNanos(1_000L * micros));
        List<CompletableFuture<Event.Reply>> replies = acquire(100);
        assertThat(log.waiting()).isEqualTo(entries);

        commitAll();
        assertThat(replies).allMatch(reply -> reply.getNow(null) instanceof Event.Granted);
    }

    @Test
    void oneFastCommitShowsThatTheNodesAreOnlyBusy() {
        setDistance(DISTANT);
        acquire();
        commitAll();
        acquire(100);

        assertThat(log.waiting()).isEqualTo(2);
    }

    @Test
    void S6_commandsThatArriveDuringAStallEndNoSession() {
        setDistance(DISTANT);
        List<CompletableFuture<Event.Reply>> replies = new ArrayList<>();
        for (int second = 0; second < 60; second++) {
            replies.add(acquire());
            time.advance(Duration.ofSeconds(1));
        }
        commitAll();

        assertThat(replies).allMatch(reply -> reply.getNow(null) instanceof Event.Granted);
    }

    @Test
    void aFullDiskRefusesInTurnBehindAFullWindow() {
        setDistance(DISTANT);
        List<CompletableFuture<Event.Reply>> accepted = acquire(PendingEntryWindow.MAX_ENTRIES);
        log.replica().diskFull(true);
        CompletableFuture<Event.Reply> refused = acquire();
        CompletableFuture<Event.Reply> released = submit(new Command.Release(Origin.unnumbered(1), new OwnerKey(9, 1)));
        assertThat(refused).isNotDone();
        commitAll();

        assertThat(accepted).allMatch(reply -> reply.getNow(null) instanceof Event.Granted);
        assertThat(refused).isCompletedWithValue(new Event.Rejected(1, Rejection.NO_STORAGE));
        assertThat(released.getNow(null)).isInstanceOf(Event.Released.class);
    }

    @Test
    void theLossOfLeadershipFailsAllPendingCommands() {
        setDistance(DISTANT);
        List<CompletableFuture<Event.Reply>> replies = acquire(100);
        log.fail(new RejectedExecutionException("this node no longer leads"));
        turn();

        assertThat(replies).allMatch(CompletableFuture::isCompletedExceptionally);
    }

    @Test
    void theMemoryOfAllPendingEntriesCountsUntilTheyAreCommitted() {
        setDistance(DISTANT);
        long idle = sequencer.allowanceBytes();
        for (int i = 0; sequencer.allowanceBytes() == idle; i++) {
            submit(new Command.Revoke("n".repeat(100_000), Optional.empty(), Command.Urgency.WHEN_SAFE));
            assertThat(i).isLessThan(10_000);
        }
        assertThat(log.waiting()).isGreaterThan(2);
        commitAll();

        assertThat(sequencer.allowanceBytes()).isEqualTo(idle);
    }
}
