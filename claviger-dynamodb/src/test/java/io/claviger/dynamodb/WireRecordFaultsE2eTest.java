package io.claviger.dynamodb;

import static io.claviger.dynamodb.DynamoFault.TRANSACTION;
import static io.claviger.dynamodb.FaultyEmulatorTable.UPDATE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.NotHoldingException;
import io.claviger.dynamodb.locks.ParallelTrials;
import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.Value;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Records over a real wire with the real SDK. The first attempt of each request meets a fault: K2, K3, K4. */
@SuppressWarnings("MemberName")
@Tag("full") // tries each fault on the emulator
class WireRecordFaultsE2eTest {
    /** The lease is long, since no test here waits for its end. */
    private static final Duration LEASE = Duration.ofSeconds(60);

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int AT_A_TIME = 13;
    private static final String KEY = "key";

    private static ParallelTrials<DynamoFault> trials;

    static Stream<DynamoFault> faults() {
        return Stream.concat(WireFaultsE2eTest.FAULTS.stream(), Stream.of(DynamoFault.TRANSACTION_IN_PROGRESS))
                .filter(fault -> !WireFaultsE2eTest.SLOW.contains(fault));
    }

    @BeforeAll
    static void begin() {
        trials = new ParallelTrials<>(AT_A_TIME, faults().toList(), fault -> new Writes(fault).run());
    }

    @AfterAll
    static void end() {
        trials.close();
    }

    @ParameterizedTest
    @MethodSource("faults")
    void K2_K3_K4_accidentsOnTheWireAreNeitherOthersWritesNorTwoOfOurs(DynamoFault fault) {
        trials.check(fault);
    }

    @Test
    void K2_K3_K4_unansweredAttemptsAreNeitherOthersWritesNorTwoOfOurs() {
        List<DynamoFault> faults = List.copyOf(WireFaultsE2eTest.SLOW);
        try (ParallelTrials<DynamoFault> slow =
                new ParallelTrials<>(faults.size(), faults, fault -> new Writes(fault).run())) {
            faults.forEach(slow::check);
        }
    }

    /** The trial of one fault. */
    private static final class Writes {
        private final DynamoFault fault;
        private final FaultyEmulatorTable wire;
        private int foretold;

        Writes(DynamoFault fault) {
            this.fault = fault;
            this.wire = new FaultyEmulatorTable(DynamoLayout.DYNALOCK, LEASE, !WireFaultsE2eTest.SLOW.contains(fault));
        }

        void run() {
            try (wire) {
                KeyValueStore store = wire.rough("a").keyValues();
                KeyValueStore other = wire.smooth().keyValues();
                Lease lease = wire.smooth().lock("lock").tryAcquire().orElseThrow();
                long version = other.put(KEY, Value.text("0")).version();
                foretell(UPDATE);
                version = written(other, store.put(KEY, Value.text("1")), version);
                foretell(UPDATE);
                Optional<Entry> put = store.atomicPut(KEY, Value.text("2"), version);
                version = written(other, put.orElseThrow(), version);
                assertThat(store.atomicPut(KEY, Value.text("x"), version - 1))
                        .as("K2")
                        .isEmpty();
                foretell(TRANSACTION);
                KeyValueStore guarded = store.ifHolding("lock", lease.token());
                version = written(other, guarded.put(KEY, Value.text("3")), version);
                foretell(UPDATE);
                assertThat(store.atomicDelete(KEY, version)).as("K4").isTrue();
                settle();
                assertThat(other.get(KEY)).isEmpty();
                version = other.put(KEY, Value.text("4")).version();
                foretell(TRANSACTION);
                assertThat(guarded.atomicDelete(KEY, version)).as("K4").isTrue();
                settle();
                lease.release();
                foretell(TRANSACTION);
                assertThatThrownBy(() -> guarded.put(KEY, Value.text("5")))
                        .as("K3")
                        .isInstanceOf(NotHoldingException.class);
                settle();
                assertThat(other.get(KEY)).isEmpty();
                assertThat(wire.faults.incidents()).allMatch(incident -> incident.fault.equals(fault));
            }
        }

        private void foretell(String operation) {
            if (!fault.equals(DynamoFault.TRANSACTION_IN_PROGRESS) || operation.equals(TRANSACTION)) {
                wire.faults.next(operation, fault);
                foretold++;
            }
        }

        private void settle() {
            wire.faults.awaitArrivals(TIMEOUT);
            assertThat(wire.faults.incidents()).as("what really happened").hasSize(foretold);
        }

        /** Checks that exactly one write took effect, and that other clients see it. */
        private long written(KeyValueStore other, Entry entry, long before) {
            settle();
            assertThat(entry.version()).as("K1, K4").isEqualTo(before + 1);
            Entry seen = other.get(KEY).orElseThrow();
            assertThat(seen.version()).isEqualTo(entry.version());
            assertThat(seen.value()).isEqualTo(entry.value());
            return entry.version();
        }
    }
}
