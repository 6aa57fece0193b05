package io.claviger.server.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.EngineObserver;
import io.claviger.engine.LockMachine;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.SessionKind;
import io.claviger.test.VirtualTime;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Checks that a state keeps each confirmed change on its ways into and out of a snapshot. */
class ReplicatedEngineStateTest {
    private static final Command OPEN =
            new Command.OpenSession(1, SessionKind.TIMED, 60_000_000_000L, new OwnerKey(1, 1), "client");

    private final MemoryLog log = new MemoryLog();
    private final ReplicatedEngineState state = new ReplicatedEngineState(failure -> {
        throw new AssertionError(failure);
    });

    private static Command put(String key, int bytes) {
        return new Command.PutRecord(
                Origin.unnumbered(1), key, Bytes.copyOf(new byte[bytes]), 0, Command.ANY_VERSION, Optional.empty());
    }

    private static LockMachine withRecord(String key, int bytes) {
        LockMachine machine = new LockMachine(1, 1);
        for (Command command : List.of(OPEN, put(key, bytes))) {
            machine.apply(machine.lastIndex() + 1, 0, command);
        }
        return machine;
    }

    private ReplicatedSequencer leadAndWrite() throws IOException {
        log.start(state);
        ReplicatedSequencer leader = LogRecovery.lead(
                Runnable::run, () -> true, new VirtualTime(), log, state, Duration.ofSeconds(10), EngineObserver.NONE);
        for (Command command : List.of(OPEN, put("confirmed", 1))) {
            assertThat(leader.submit(command)).isCompleted();
        }
        return leader;
    }

    private byte[] written() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        state.writeTo(out);
        return out.toByteArray();
    }

    @Test
    void S12_theSnapshotOfALeaderAndOfAFollowerHasEachConfirmedChange() throws IOException {
        leadAndWrite();
        LockMachine machine = Objects.requireNonNull(state.machine());
        assertThat(machine.recordCount()).isOne();

        assertThat(written()).isEqualTo(machine.snapshot());
        state.follow();
        assertThat(written()).isEqualTo(machine.snapshot());
    }

    @Test
    void S12_aSnapshotThatALeaderCannotWriteFails() throws IOException {
        leadAndWrite();
        OutputStream full = new OutputStream() {
            @Override
            public void write(int value) throws IOException {
                throw new IOException("no space");
            }
        };

        assertThatIOException().isThrownBy(() -> state.writeTo(full)).withMessage("no space");
    }

    @Test
    void S12_aSnapshotReplacesTheStateOfALeader_whichThenConfirmsNothing() throws IOException {
        ReplicatedSequencer former = leadAndWrite();
        byte[] newer = withRecord("of the next leader", 1).snapshot();

        state.restore(9, ByteBuffer.wrap(newer));

        assertThat(former.submit(put("late", 1))).isCompletedExceptionally();
        assertThat(written()).isEqualTo(newer);
    }

    @Test
    void S12_aStateFromASnapshotHasBegun_soThatNoEmptyOneReplacesIt() {
        state.restore(9, ByteBuffer.wrap(withRecord("a", 1).snapshot()));

        assertThat(state.hasInitialState()).isTrue();
        assertThat(state.isEmpty()).isFalse();
    }

    @Test
    void S12_anInterruptedBeginningIsNoState_andTheNextOneReplacesIt() throws IOException {
        List<byte[]> interrupted = MemoryLog.beginning(withRecord("first", LogEntryCodec.PART_BYTES));
        LockMachine second = withRecord("second", LogEntryCodec.PART_BYTES);
        assertThat(interrupted).map(ReplayedState::isNonFinalInitialPart).containsExactly(true, false);

        state.apply(1, interrupted.get(0));
        assertThat(state.hasInitialState()).isFalse();
        assertThat(state.isEmpty()).isTrue();
        MemoryLog.beginning(second).forEach(entry -> state.apply(2, entry));

        assertThat(written()).isEqualTo(second.snapshot());
    }
}
