package io.claviger.server.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.EndedGrant;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.EngineObserver;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.SessionKind;
import io.claviger.server.log.NodeDataDirectory;
import io.claviger.server.log.ReplicatedLog;
import io.claviger.server.log.WriteAheadLog;
import io.claviger.test.VirtualTime;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the rarer duties of the sequencer on which a holder or a confirmed change depends, in virtual time. */
class SequencerSafetyTest implements EngineObserver {
    private static final long SECOND = 1_000_000_000L;

    private final VirtualTime time = new VirtualTime();
    private final ArrayDeque<Runnable> turns = new ArrayDeque<>();
    private final MemoryLog log = new MemoryLog();
    private final List<Throwable> halts = new ArrayList<>();
    private boolean grantsFail;
    private ReplicatedSequencer sequencer = start();

    @Override
    public void granted(long waitedNanos) {
        if (grantsFail) {
            throw new IllegalStateException("in the middle of a grant");
        }
    }

    @Override
    public void ended(EndedGrant grant) {}

    @Override
    public void sessionExpired(String label, int claims) {}

    private ReplicatedSequencer start() {
        try {
            ReplicatedSequencer started =
                    LogRecovery.start(turns::add, () -> true, time, log, Duration.ofSeconds(10), halts::add, this);
            turn();
            return started;
        } catch (IOException failed) {
            throw new AssertionError(failed);
        }
    }

    private void turn() {
        while (!turns.isEmpty()) {
            turns.remove().run();
        }
    }

    private void passSeconds(int seconds) {
        for (int i = 0; i < 4 * seconds; i++) {
            time.advance(Duration.ofMillis(250));
            turn();
        }
    }

    private Event.Reply answer(Command command) {
        CompletableFuture<Event.Reply> reply = sequencer.submit(command).toCompletableFuture();
        turn();
        assertThat(reply).isCompleted();
        return reply.join();
    }

    private LockMachine state() {
        return sequencer.query(machine -> machine).toCompletableFuture().join();
    }

    private static OwnerKey key(long number) {
        return new OwnerKey(9, number);
    }

    private static Command open(long session, SessionKind kind) {
        return new Command.OpenSession(session, kind, kind == SessionKind.TIMED ? 60 * SECOND : 0, key(0), "client");
    }

    private static Command acquire(long session, String name, long key, long leaseNanos) {
        return new Command.Acquire(Origin.unnumbered(session), name, key(key), 1, 1, leaseNanos, Command.Waiting.QUEUE);
    }

    private static Command put(String key, int bytes) {
        return new Command.PutRecord(
                Origin.unnumbered(1), key, Bytes.copyOf(new byte[bytes]), 0, Command.ANY_VERSION, Optional.empty());
    }

    @Test
    void S7_aHolderHearsOfItsLossBeforeTheNextOneOfItsGrant() {
        List<Event.Notice> heard = new ArrayList<>();
        for (long session = 1; session <= 2; session++) {
            answer(open(session, SessionKind.TIMED));
            sequencer.subscribe(session, heard::add);
            answer(acquire(session, "a", session, 2 * SECOND));
        }
        passSeconds(3);

        assertThat(heard).hasExactlyElementsOfTypes(Event.Lost.class, Event.Granted.class);
    }

    @Test
    void S12_aServerWhoseCommandWasAppliedInPartEnds() {
        answer(open(1, SessionKind.TIMED));
        log.fast = false;
        CompletableFuture<Event.Reply> reply =
                sequencer.submit(acquire(1, "a", 1, 0)).toCompletableFuture();
        turn();
        grantsFail = true;

        assertThatThrownBy(log::write).hasMessage("in the middle of a grant");
        assertThat(halts).hasSize(1);
        assertThat(reply).isNotDone();
    }

    @Test
    void S12_largeWritesOfOneTurnFitTheEntriesOfALog() {
        answer(open(1, SessionKind.TIMED));
        for (int i = 0; i < 4; i++) {
            var unused = sequencer.submit(put("key-" + i, EngineLimits.MAX_VALUE_BYTES));
        }
        turn();

        assertThat(state().recordCount()).isEqualTo(4);
        assertThat(log.durable).allMatch(entry -> entry.length <= ReplicatedLog.MAX_ENTRY_BYTES);
    }

    @Test
    void S17_aRestartEndsOnlyTheClaimsOfClientsThatCannotReturn() {
        answer(open(1, SessionKind.CONNECTION));
        answer(open(2, SessionKind.TIMED));
        answer(open(3, SessionKind.KEPT));
        answer(acquire(1, "a", 1, 60 * SECOND));
        answer(acquire(2, "a", 2, 0));
        answer(acquire(3, "b", 3, 0));
        sequencer.resign();
        sequencer = start();

        passSeconds(9);
        assertThat(state().claimCount()).isEqualTo(3);
        passSeconds(2);
        assertThat(state().isInUse("b")).isFalse();
    }

    @Test
    void S3_aNewStateCountsFromTheWallClock() throws IOException {
        assertThat(new WallClockTokenFloor(1_700_000_000_000L).start()).isEqualTo(1_700_000_000_000_000L);
    }

    @Test
    void S12_aClusterBeginsWithTheRecordsLocksAndTokensOfItsSingleServer(@TempDir Path data) throws IOException {
        LockMachine single = new LockMachine(EngineLimits.MAX_FLOOR, 1);
        for (Command command : List.of(open(1, SessionKind.TIMED), acquire(1, "a", 1, 0), put("a", 1))) {
            single.apply(single.lastIndex() + 1, 0, command);
        }
        try (WriteAheadLog files = WriteAheadLog.open(data)) {
            files.start(new ReplicatedEngineState(halts::add));
            LogRecovery.writeInitialState(files, single);
        }
        MemoryLog cluster = new MemoryLog();
        ReplicatedEngineState state = new ReplicatedEngineState(halts::add);
        cluster.start(state);

        try (NodeDataDirectory directory = NodeDataDirectory.open(data, "a")) {
            var unused = directory.log();
            LogRecovery.writeInitialState(cluster, directory);
        }

        assertThat(Objects.requireNonNull(state.machine()).snapshot()).isEqualTo(single.snapshot());
    }
}
