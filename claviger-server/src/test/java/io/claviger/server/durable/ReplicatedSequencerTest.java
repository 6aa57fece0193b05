package io.claviger.server.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.Command.Waiting;
import io.claviger.engine.EngineObserver;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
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
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the sequencer of a durable server in virtual time. */
class ReplicatedSequencerTest {
    private static final long TTL = 10_000_000_000L;

    private final VirtualTime time = new VirtualTime();
    private final ArrayDeque<Runnable> turns = new ArrayDeque<>();
    private final MemoryLog log = new MemoryLog();
    private final List<Throwable> halts = new ArrayList<>();
    private ReplicatedSequencer sequencer = start();

    private ReplicatedSequencer start() {
        try {
            return LogRecovery.start(
                    turns::add, () -> true, time, log, Duration.ofMinutes(10), halts::add, EngineObserver.NONE);
        } catch (IOException failed) {
            throw new AssertionError(failed);
        }
    }

    @BeforeEach
    void open() {
        turn();
        answer(new Command.OpenSession(1, SessionKind.TIMED, TTL, key(0), "client"));
    }

    private void turn() {
        while (!turns.isEmpty()) {
            turns.remove().run();
        }
    }

    private void pass(Duration by) {
        for (int i = 0; i < 10; i++) {
            time.advance(by.dividedBy(10));
            turn();
        }
    }

    private CompletableFuture<Event.Reply> submit(Command command) {
        CompletableFuture<Event.Reply> reply = sequencer.submit(command).toCompletableFuture();
        turn();
        return reply;
    }

    private Event.Reply answer(Command command) {
        CompletableFuture<Event.Reply> reply = submit(command);
        assertThat(reply).isCompleted();
        return reply.join();
    }

    private static OwnerKey key(long number) {
        return new OwnerKey(9, number);
    }

    private static Command acquire(String name, long key) {
        return new Command.Acquire(Origin.unnumbered(1), name, key(key), 1, 1, 0, Waiting.QUEUE);
    }

    private static Command release(long key) {
        return new Command.Release(Origin.unnumbered(1), key(key));
    }

    @Test
    void S12_nothingIsAnsweredBeforeItIsDurable_andARestartBringsItBack() {
        log.fast = false;
        CompletableFuture<Event.Reply> granted = submit(acquire("a", 1));
        assertThat(granted).isNotDone();
        log.write();
        turn();
        assertThat(granted.join()).isInstanceOf(Event.Granted.class);
        log.fast = true;
        sequencer = start();
        turn();
        assertThat(sequencer.query(machine -> machine.isHeld(1, key(1))).toCompletableFuture())
                .isCompletedWithValue(true);
        assertThat(answer(acquire("a", 2))).isInstanceOf(Event.Queued.class);
    }

    @Test
    void aFullDiskRefusesWhatIsNew_inItsTurn_andTakesTheRest() {
        answer(acquire("a", 1));
        log.replica().diskFull(true);
        log.fast = false;
        CompletableFuture<Event.Reply> renewed = submit(new Command.Renew(Origin.unnumbered(1), key(1), 0));
        CompletableFuture<Event.Reply> refused = submit(acquire("b", 2));
        assertThat(refused).isNotDone();
        log.write();
        turn();
        assertThat(renewed.join()).isInstanceOf(Event.Renewed.class);
        assertThat(refused.join()).isEqualTo(new Event.Rejected(1, Rejection.NO_STORAGE));
        log.fast = true;
        assertThat(answer(acquire("b", 3))).isEqualTo(new Event.Rejected(1, Rejection.NO_STORAGE));
        assertThat(answer(release(1))).isInstanceOf(Event.Released.class);
        log.replica().diskFull(false);
        assertThat(answer(acquire("b", 4))).isInstanceOf(Event.Granted.class);
    }

    @Test
    void anIdleServerWritesNothing_andRenewalsShareAnEntry() {
        pass(Duration.ofSeconds(1));
        int before = log.durable.size();
        for (int i = 0; i < 50; i++) {
            submit(new Command.RenewSession(Origin.unnumbered(1)));
        }
        pass(Duration.ofSeconds(1));
        assertThat(log.durable).hasSize(before + 1);
        // The session expires, and after that nothing more is written.
        pass(Duration.ofSeconds(20));
        int ended = log.durable.size();
        assertThat(sequencer.query(LockMachine::sessionCount).toCompletableFuture())
                .isCompletedWithValue(0);
        pass(Duration.ofHours(1));
        assertThat(log.durable).hasSize(ended);
    }

    /** S6: the client could not renew its session while the disk did not answer. */
    @Test
    void S6_aDiskThatStallsEndsNoSession() {
        answer(acquire("a", 1));
        log.fast = false;
        CompletableFuture<Event.Reply> renewed = submit(new Command.Renew(Origin.unnumbered(1), key(1), 0));
        pass(Duration.ofMinutes(1));
        log.write();
        turn();
        assertThat(renewed.join()).isInstanceOf(Event.Renewed.class);
    }

    @Test
    void whatCannotBeWrittenIsRefused() {
        String half = "half \uD83D";
        assertThat(answer(acquire(half, 1))).isEqualTo(new Event.Rejected(1, Rejection.INVALID_NAME));
        assertThat(answer(acquire("x".repeat(1 << 20), 1))).isEqualTo(new Event.Rejected(1, Rejection.INVALID_NAME));
        Command long1 = new Command.PutRecord(
                Origin.unnumbered(1), "k", Bytes.copyOf(new byte[1 << 20]), 0, Command.ANY_VERSION, Optional.empty());
        assertThat(answer(long1)).isEqualTo(new Event.Rejected(1, Rejection.VALUE_TOO_LONG));
    }

    /** A leader that loses an election fails its pending commands. The next leader may still confirm them. */
    @Test
    void S12_anEntryOfUnknownOutcomeIsAppliedWhenItIsConfirmedLater() {
        log.fast = false;
        CompletableFuture<Event.Reply> unknown = submit(acquire("a", 1));
        byte[] entry = log.replica().stamp(log.oldestWaiting());
        log.fail(new IOException("no majority"));
        turn();
        assertThat(unknown).isCompletedExceptionally();
        log.replica().apply(99, entry);
        turn();
        LockMachine state = Objects.requireNonNull(((ReplicatedEngineState) log.replica()).machine());
        assertThat(state.isHeld(1, key(1))).isTrue();
    }

    @Test
    void aFailedLogLeavesEveryOutcomeUnknown() {
        log.fast = false;
        CompletableFuture<Event.Reply> lost = submit(acquire("a", 1));
        log.fail(new IOException("the disk is gone"));
        log.replica().failed(new IOException("the disk is gone"));
        turn();
        assertThat(lost).isCompletedExceptionally();
        assertThat(submit(acquire("a", 2))).isCompletedExceptionally();
        assertThat(halts).hasSize(1);
    }

    @Test
    void K4_aFullDiskDoesNotDenyAWriteThatItCannotKnowOf() {
        Command put = new Command.PutRecord(
                new Origin(1, 1, 1, 0), "k", Bytes.EMPTY, 0, Command.ANY_VERSION, Optional.empty());
        Event.Reply first = answer(put);
        log.replica().diskFull(true);
        int entries = log.durable.size();
        assertThat(answer(put)).isEqualTo(first);
        assertThat(log.durable).hasSize(entries);

        answer(new Command.Release(new Origin(1, 1, 2, 1), key(1)));
        assertThat(answer(put)).isEqualTo(new Event.Rejected(1, Rejection.SEQUENCE_FORGOTTEN));
        answer(new Command.EndSession(Origin.unnumbered(1)));
        assertThat(answer(put)).isEqualTo(new Event.Rejected(1, Rejection.UNKNOWN_SESSION));
    }

    @Test
    void L20_aFullDiskTakesANewSessionThatDeletesARecord() {
        answer(new Command.PutRecord(Origin.unnumbered(1), "k", Bytes.EMPTY, 0, Command.ANY_VERSION, Optional.empty()));
        log.replica().diskFull(true);

        answer(new Command.OpenSession(2, SessionKind.TIMED, TTL, key(2), "cleaner"));

        assertThat(answer(new Command.DeleteRecord(Origin.unnumbered(2), "k", Command.ANY_VERSION, Optional.empty())))
                .isInstanceOf(Event.RecordDeleted.class);
    }

    @Test
    void L21_aQueryThatWaitsForTheOtherNodesFailsAsSoonAsTheLeaderResigns() {
        log.barrier = new CompletableFuture<>();
        CompletableFuture<Integer> read =
                sequencer.query(LockMachine::sessionCount).toCompletableFuture();
        assertThat(read).isNotDone();

        ((ReplicatedEngineState) log.replica()).follow();

        assertThat(read).isCompletedExceptionally();
        assertThatThrownBy(read::join).hasCauseInstanceOf(RejectedExecutionException.class);
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 0, 1})
    void aBeginningHasNoEmptyPart_andMarksOnlyItsFirstAndItsLast(int beyondTwoParts) {
        List<byte[]> entries = new ArrayList<>();
        LogEntryCodec.InitialStateWriter beginning = new LogEntryCodec.InitialStateWriter(entries::add);
        int length = 2 * LogEntryCodec.PART_BYTES + beyondTwoParts;

        beginning.write(new byte[length], 0, length);
        assertThat(entries).as("parts leave before the end").isNotEmpty().noneMatch(LogEntryCodec::isLastPart);
        beginning.finish();

        assertThat(entries).hasSize(beyondTwoParts > 0 ? 3 : 2);
        assertThat(entries.stream()
                        .mapToInt(entry -> LogEntryCodec.part(entry).remaining())
                        .sum())
                .isEqualTo(length);
        assertThat(entries).filteredOn(LogEntryCodec::isFirstPart).containsExactly(entries.get(0));
        assertThat(entries).filteredOn(LogEntryCodec::isLastPart).containsExactly(entries.get(entries.size() - 1));
    }
}
