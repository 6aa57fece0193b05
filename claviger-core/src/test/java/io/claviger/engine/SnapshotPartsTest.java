package io.claviger.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/** Restores a snapshot that is cut into parts. */
class SnapshotPartsTest {
    private final byte[] snapshot = snapshot();

    private static byte[] snapshot() {
        LockMachine machine = new LockMachine(1, 42);
        Origin origin = Origin.unnumbered(1);
        machine.apply(2, 0, new Command.OpenSession(1, SessionKind.CONNECTION, 0, new OwnerKey(1, 1), "größe"));
        machine.apply(3, 0, new Command.Acquire(origin, "lock", new OwnerKey(1, 2), 1, 1, 0, Command.Waiting.QUEUE));
        for (int i = 0; i < 3; i++) {
            Bytes value = Bytes.copyOf(new byte[50]);
            machine.apply(
                    4 + i, 0, new Command.PutRecord(origin, "k" + i, value, 0, Command.ANY_VERSION, Optional.empty()));
        }
        return machine.snapshot();
    }

    private Queue<ByteBuffer> parts(int bytes) {
        Queue<ByteBuffer> parts = new ArrayDeque<>();
        for (int at = 0; at < snapshot.length; at += bytes) {
            parts.add(ByteBuffer.wrap(snapshot, at, Math.min(bytes, snapshot.length - at)));
        }
        return parts;
    }

    @Test
    void everyLengthOfThePartsGivesTheSameState() {
        for (int bytes = 1; bytes <= snapshot.length; bytes++) {
            assertThat(LockMachine.restore(parts(bytes), 7, () -> {}).snapshot())
                    .isEqualTo(snapshot);
        }
    }

    @Test
    void L22_thePartsAreGivenUpWhileTheEngineGrows() {
        Queue<ByteBuffer> parts = parts(10);
        List<Integer> left = new ArrayList<>();

        LockMachine.restore(parts, 7, () -> left.add(parts.size()));

        assertThat(left).hasSize(5).doesNotHaveDuplicates();
    }

    @Test
    void aChangeInAnyPartIsNoticed() {
        for (int at = 0; at < snapshot.length; at++) {
            snapshot[at]++;
            assertThatThrownBy(() -> LockMachine.restore(parts(3), 7, () -> {}))
                    .isInstanceOf(CorruptDataException.class);
            snapshot[at]--;
        }
    }
}
