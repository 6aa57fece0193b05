package io.claviger.server.durable;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Command;
import io.claviger.engine.CommandCodec;
import io.claviger.engine.LockMachine;
import io.claviger.engine.Origin;
import io.claviger.fixtures.Seed;
import io.claviger.testkit.Effort;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that the digest depends on the entries alone, so that healthy nodes never differ. */
class StateDigestTest {
    private static final int ENTRIES = 200;
    private static final long STEP_NANOS = 100_000_000L;

    static LongStream seeds() {
        return LongStream.range(Seed.VALUE, Seed.VALUE + Effort.times(20));
    }

    private static ReplayedState restarted(ReplayedState state, long index) throws IOException {
        ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
        state.writeTo(snapshot);
        ReplayedState loaded = new ReplayedState();
        loaded.restore(index, ByteBuffer.wrap(snapshot.toByteArray()));
        return loaded;
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @ExtendWith(Seed.class)
    void replayRestartAndASnapshotOfAnotherNodeGiveTheSameDigest(long seed) throws IOException {
        Random random = new Random(seed);
        ReplayedState replaying = new ReplayedState();
        replaying.apply(1, MemoryLog.beginning(new LockMachine(1_000, 1)).get(0));
        ReplayedState restarting = restarted(replaying, 1);
        ReplayedState loading = restarted(replaying, 1);
        for (int index = 2; index < ENTRIES; index++) {
            long sequence = index - (long) random.nextInt(2);
            Command command = OldLogsTest.command(
                    random,
                    session -> new Origin(session, 1, sequence, Math.max(0, sequence - 1 - random.nextInt(50))));
            byte[] entry =
                    LogEntryCodec.stamped(LogEntryCodec.of(List.of(CommandCodec.encode(command))), index * STEP_NANOS);
            for (ReplayedState node : List.of(replaying, restarting, loading)) {
                node.apply(index, entry);
            }
            restarting = random.nextInt(10) == 0 ? restarted(restarting, index) : restarting;
            loading = random.nextInt(40) == 0 ? restarted(restarting, index) : loading;
            assertThat(List.of(restarting.digest(), loading.digest()))
                    .as("seed %d, entry %d", seed, index)
                    .containsOnly(replaying.digest());
        }
    }

    @ParameterizedTest
    @MethodSource("io.claviger.server.durable.OldLogsTest#logs")
    void theLogOfAReleaseHasItsDigest_unlessEntriesAreAppliedTwice(Path file) throws IOException {
        List<String> lines = Files.readAllLines(file);
        int last = lines.size() - 1;
        ReplayedState state = new ReplayedState();
        for (int index = 1; index <= last; index++) {
            state.apply(index, HexFormat.of().parseHex(lines.get(index)));
            state = restarted(state, index);
        }
        assertThat(state.digest()).isEqualTo(lines.get(0));
        state.apply(last, HexFormat.of().parseHex(lines.get(last)));
        assertThat(state.digest()).isNotEqualTo(lines.get(0));
    }
}
