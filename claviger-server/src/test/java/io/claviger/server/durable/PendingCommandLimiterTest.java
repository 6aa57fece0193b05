package io.claviger.server.durable;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.Command.Waiting;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.Rejection;
import io.claviger.engine.SessionKind;
import io.claviger.server.sequencer.CommandMemoryEstimator;
import io.claviger.test.VirtualTime;
import java.lang.ref.WeakReference;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the memory of a durable server whose disk stalls. */
class PendingCommandLimiterTest {
    private static final long HEAP = 64L << 20;
    private static final Origin CLIENT = Origin.unnumbered(1);
    private static final Event.Reply NO_STORAGE = new Event.Rejected(1, Rejection.NO_STORAGE);

    private final ArrayDeque<Runnable> turns = new ArrayDeque<>();
    private final MemoryLog log = new MemoryLog();
    private final ReplicatedSequencer sequencer = new ReplicatedSequencer(
            turns::add, () -> true, new VirtualTime(), log, failure -> {}, new LockMachine(1, 42), HEAP / 16);

    @BeforeEach
    void stall() {
        ReplicatedEngineState state = new ReplicatedEngineState(failure -> {});
        log.start(state);
        state.handOverTo(sequencer);
        assertThat(submit(open(1))).isCompleted();
        log.fast = false;
    }

    private CompletableFuture<Event.Reply> submit(Command command) {
        CompletableFuture<Event.Reply> reply = sequencer.submit(command).toCompletableFuture();
        while (!turns.isEmpty()) {
            turns.remove().run();
        }
        return reply;
    }

    private static Command open(long session) {
        return new Command.OpenSession(session, SessionKind.CONNECTION, 0, new OwnerKey(0, 1), "client");
    }

    private static Command put() {
        return new Command.PutRecord(
                CLIENT, "key", Bytes.copyOf(new byte[380_000]), 0, Command.ANY_VERSION, Optional.empty());
    }

    private static Command release() {
        return new Command.Release(CLIENT, new OwnerKey(1, 1));
    }

    @Test
    void largeWritesAreRefusedFirst_andARefusedOneIsNotKept() {
        List<CompletableFuture<Event.Reply>> writes = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            writes.add(submit(put()));
        }
        WeakReference<Command> refused = submitAndForget();
        System.gc();
        assertThat(refused.get()).isNull();
        assertThat(sequencer.allowanceBytes()).isBetween(64L * 1024, 256L * 1024);
        CompletableFuture<Event.Reply> lock =
                submit(new Command.Acquire(CLIENT, "a", new OwnerKey(1, 1), 1, 1, 0, Waiting.QUEUE));
        log.write();
        assertThat(lock.join()).isInstanceOf(Event.Granted.class);
        assertThat(writes.subList(0, 4)).allMatch(write -> write.join() instanceof Event.RecordPut);
        assertThat(writes.subList(5, 20)).allMatch(write -> write.join().equals(NO_STORAGE));
        assertThat(sequencer.allowanceBytes()).isEqualTo(HEAP / 16 / 8);
    }

    private WeakReference<Command> submitAndForget() {
        Command command = put();
        assertThat(submit(command)).isNotDone();
        return new WeakReference<>(command);
    }

    @Test
    void longCommandsThatStoreNothingAreRefusedToo() {
        Command delete = new Command.DeleteRecord(CLIENT, "k".repeat(300_000), Command.ANY_VERSION, Optional.empty());
        for (int i = 0; i < 5; i++) {
            assertThat(submit(delete)).isNotDone();
        }
        CompletableFuture<Event.Reply> last = submit(delete);
        log.write();
        assertThat(last.join()).isEqualTo(NO_STORAGE);
    }

    @Test
    void whenTheMemoryIsOverrun_onlyLiveSessionsAddCommands() {
        CompletableFuture<Event.Reply> opening = submit(open(2));
        for (long bytes = 0; bytes < HEAP / 12; bytes += CommandMemoryEstimator.BASE) {
            sequencer.submit(release());
        }
        assertThat(sequencer.allowanceBytes()).isZero();
        assertThat(submit(open(3))).isCompletedExceptionally();
        assertThat(submit(new Command.EndSession(Origin.unnumbered(3)))).isCompletedExceptionally();
        CompletableFuture<Event.Reply> released = submit(release());
        CompletableFuture<Event.Reply> ended = submit(new Command.EndSession(Origin.unnumbered(2)));
        log.write();
        assertThat(opening.join()).isInstanceOf(Event.SessionOpened.class);
        assertThat(released.join()).isInstanceOf(Event.NotHeld.class);
        assertThat(ended.join()).isInstanceOf(Event.SessionEnded.class);
        log.fast = true;
        assertThat(submit(open(3)).join()).isInstanceOf(Event.SessionOpened.class);
    }

    @Test
    void aCommandWithoutMemoryStaysOutOfTheLog() {
        log.fast = true;
        assertThat(submit(new Command.LimitMemory(0, 1_000))).isCompleted();
        int entries = log.durable.size();
        assertThat(submit(open(2)).join()).isEqualTo(new Event.Rejected(2, Rejection.NO_MEMORY));
        assertThat(log.durable).hasSize(entries);
    }
}
