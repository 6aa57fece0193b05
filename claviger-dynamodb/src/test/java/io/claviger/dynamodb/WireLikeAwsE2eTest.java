package io.claviger.dynamodb;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.Value;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;

/** The real SDK, in a client of the caller, meets the behaviour of AWS that the emulator lacks. */
@SuppressWarnings("MemberName")
@Execution(ExecutionMode.CONCURRENT)
@Tag("full") // waits for slow answers, and for the retries of the SDK
class WireLikeAwsE2eTest {
    /** No test waits this long. */
    private static final Duration LEASE = Duration.ofMinutes(10);

    @Test
    void slowAnswersCount_evenIfTheCallersClientHasShorterTimeouts() {
        Duration brief = Duration.ofMillis(500);
        try (FaultyEmulatorTable wire = new FaultyEmulatorTable(DynamoLayout.DYNALOCK, LEASE);
                DynamoDbAsyncClient own =
                        wire.callersClient(all -> all.apiCallTimeout(brief).apiCallAttemptTimeout(brief));
                LockClient client =
                        wire.open(DynamoConfig.builder(wire.table).client(own).lease(LEASE))) {
            wire.faults.always(operation -> DynamoFault.slowAnswer(Duration.ofMillis(1_200)));

            Lease lease = client.lock("job").tryAcquire().orElseThrow();
            Entry entry = client.keyValues()
                    .ifHolding(lease)
                    .atomicPut("row", Value.text("x"), KeyValueStore.ABSENT)
                    .orElseThrow();

            assertThat(client.keyValues().list("row").entries()).containsExactly(entry);
            lease.release();
        }
    }

    static Stream<Arguments> causes() {
        return Stream.of(
                Arguments.of(DynamoFault.EXPIRED, "is denied (ExpiredTokenException)", true),
                Arguments.of(DynamoFault.DENIED, "is denied (AccessDeniedException)", true),
                Arguments.of(DynamoFault.NO_TABLE, "there is no table", true),
                Arguments.of(DynamoFault.THROTTLED, "throttles requests (ThrottlingException)", false));
    }

    @ParameterizedTest
    @MethodSource("causes")
    void aFailingRenewalNamesItsCause_andGoesOn(DynamoFault fault, String words, boolean warns)
            throws InterruptedException {
        BlockingQueue<String> warnings = new LinkedBlockingQueue<>();
        // With its own retries, this client would let the call time out.
        try (FaultyEmulatorTable wire = new FaultyEmulatorTable(DynamoLayout.NATIVE, LEASE);
                DynamoDbAsyncClient own =
                        wire.callersClient(all -> all.retryStrategy(retries -> retries.maxAttempts(100)));
                LockClient client = wire.open(DynamoConfig.builder(wire.table)
                        .client(own)
                        .lease(LEASE)
                        .warnings(warnings::add))) {
            Lease lease = client.lock("job").tryAcquire().orElseThrow();
            wire.breakAllWrites(fault);

            CompletableFuture<Void> renewed = lease.renewAsync();
            await().until(() -> lease.renewalFailure().isPresent());

            assertThat(lease.renewalFailure().orElseThrow()).contains(words);
            if (warns) {
                assertThat(warnings.take()).contains("'job'", words);
            }
            wire.faults.heal();
            renewed.join();
            assertThat(lease.renewalFailure()).isEmpty();
        }
    }

    @Test
    void aNewTableIsKnownAsATableOfLocks_evenIfItsTagsArriveLate() {
        try (FaultyEmulatorTable wire = new FaultyEmulatorTable(DynamoLayout.NATIVE, LEASE);
                DynamoDbAsyncClient own = wire.callersClient(all -> {});
                DynamoTables tables = DynamoTables.builder().client(own).open()) {
            wire.faults.next("ListTagsOfResource", DynamoFault.LATE_TAGS);
            wire.faults.next("ListTagsOfResource", DynamoFault.LATE_TAGS);
            String name = wire.table + "-late";

            tables.create(name, TableOptions.of(DynamoLayout.LYNK));

            assertThat(tables.find(name).orElseThrow().layout()).contains(DynamoLayout.LYNK);
            assertThat(wire.faults.incidents()).hasSize(2);
        }
    }

    @Test
    void K3_theWritesOfAHolderMeetNoConflict_andItsReleaseWaitsForThem() {
        try (FaultyEmulatorTable wire = new FaultyEmulatorTable(DynamoLayout.DYNALOCK, LEASE, true)) {
            LockClient client = wire.rough("holder");
            Lease lease = client.lock("import").tryAcquire().orElseThrow();
            wire.breakAllWrites(DynamoFault.conflicts(DynamoFault.TRANSACTION_LENGTH));

            List<CompletableFuture<Entry>> writes = IntStream.range(0, 64)
                    .mapToObj(i -> client.keyValues().ifHolding(lease).putAsync("row/" + i, Value.text("x")))
                    .toList();
            writes.get(0).join();
            lease.renew();
            lease.release();

            assertThat(wire.smooth().keyValues().list("row/").entries()).hasSize(64);
            assertThat(wire.faults.incidents()).hasSizeGreaterThan(64).allMatch(FaultyHttpClient.Incident::isApplied);
        }
    }

    @Test
    void aSlowScanIsNotSentTwice() {
        try (FaultyEmulatorTable wire = new FaultyEmulatorTable(DynamoLayout.NATIVE, LEASE)) {
            KeyValueStore store = wire.rough("reader").keyValues();
            wire.faults.always(operation -> DynamoFault.slowAnswer(Duration.ofSeconds(2)));

            assertThat(store.list("").entries()).isEmpty();
            assertThat(wire.faults.incidents()).hasSize(1);
        }
    }
}
