package io.claviger.dynamodb.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.NotHoldingException;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.locks.UnreliableTableFixture.Party;
import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.Value;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The writes of a holder neither fail nor cost it the lock, although transactions conflict. */
@SuppressWarnings("MemberName")
@ParameterizedClass
@EnumSource(names = {"NATIVE", "DYNALOCK"})
class GuardedWriteQueueTest {
    private static final int THREADS = 64;

    private final UnreliableTableFixture world;
    private final List<Throwable> failures = new ArrayList<>();
    private int written;
    private boolean stopped;

    GuardedWriteQueueTest(DynamoLayout layout) {
        world = new UnreliableTableFixture(layout);
    }

    @AfterEach
    void close() {
        world.close();
    }

    /** Writes a record again and again, as a thread would. */
    private void keepWriting(KeyValueStore store, String key) {
        store.putAsync(key, Value.text("x")).whenComplete((entry, failure) -> {
            if (failure != null) {
                failures.add(failure);
            } else if (!stopped) {
                written++;
                keepWriting(store, key);
            }
        });
    }

    private static List<CompletableFuture<Entry>> write(KeyValueStore store, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> store.putAsync("row/" + i, Value.text("x")))
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"6,0,64,false", "6,0,1,false", "20,0,64,true", "30,5,64,false"})
    void K3_manyWritersUnderOneLeaseNeitherFailNorEndIt(
            int leaseSeconds, int responseSeconds, int keys, boolean byToken) {
        Party party = world.party(Duration.ofSeconds(leaseSeconds));
        Lease lease = world.take(party, "import");
        party.table().slow(Duration.ZERO, Duration.ofSeconds(responseSeconds));
        KeyValueStore store = party.client().keyValues();
        KeyValueStore guarded = byToken ? store.ifHolding("import", lease.token()) : store.ifHolding(lease);

        for (int thread = 0; thread < THREADS; thread++) {
            keepWriting(guarded, "row/" + thread % keys);
        }
        world.passSeconds(responseSeconds == 0 ? 40 : 900);

        assertThat(failures).isEmpty();
        assertThat(lease.isValid()).isTrue();
        assertThat(written).isGreaterThan(THREADS);
        stopped = true;
    }

    @Test
    void aRenewalGoesBeforeTheWaitingWrites_andMeetsNoTransaction() {
        Party party = world.party();
        Lease lease = world.take(party, "import");
        List<CompletableFuture<Entry>> writes = write(party.client().keyValues().ifHolding(lease), THREADS);
        world.await(CompletableFuture.anyOf(writes.toArray(CompletableFuture<?>[]::new)));

        world.await(lease.renewAsync());

        assertThat(writes).filteredOn(CompletableFuture::isDone).hasSizeLessThan(4);
        writes.forEach(world::await);
        assertThat(world.items.conflicts()).isZero();
    }

    @Test
    void aHolderThatRenewsAllTheTimeDoesNotStarveItsWrites() {
        Party party = world.party();
        Lease lease = world.take(party, "import");
        keepRenewing(lease);

        write(party.client().keyValues().ifHolding(lease), 10).forEach(world::await);

        assertThat(lease.isValid()).isTrue();
    }

    private static void keepRenewing(Lease lease) {
        lease.renewAsync().thenRun(() -> keepRenewing(lease));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void K3_aReleaseOrHandOffWaitsForTheAcceptedWrites_andLaterOnesAreRefused(boolean handOff) {
        Party party = world.party();
        Lease lease = world.take(party, "import");
        KeyValueStore guarded = party.client().keyValues().ifHolding(lease);
        List<CompletableFuture<Entry>> writes = write(guarded, THREADS);

        CompletableFuture<?> ended = handOff ? lease.handOffAsync(Duration.ofMinutes(1)) : lease.releaseAsync();

        assertThat(world.awaitFailure(guarded.putAsync("late", Value.text("x"))))
                .isInstanceOf(NotHoldingException.class);
        world.await(ended);
        assertThat(writes).allSatisfy(write -> assertThat(write).isCompleted());
    }

    @Test
    void K3_aReleaseWaitsOnlyWithinTheLease_andTheOtherWritesHaveNoEffect() {
        Party party = world.party();
        Lease lease = world.take(party, "import");
        party.table().slow(Duration.ZERO, Duration.ofSeconds(2));
        List<CompletableFuture<Entry>> writes = write(party.client().keyValues().ifHolding(lease), THREADS);
        Duration end = world.now().plus(lease.validity());

        world.await(lease.releaseAsync());

        assertThat(world.now()).isLessThan(end);
        world.passSeconds(5);
        int done = (int) IntStream.range(0, THREADS)
                .filter(i -> world.await(party.client().keyValues().existsAsync("row/" + i)))
                .count();
        assertThat(done).isBetween(5, THREADS - 1);
        assertThat(writes)
                .filteredOn(CompletableFuture::isCompletedExceptionally)
                .hasSize(THREADS - done)
                .allMatch(write -> VirtualTimeFixture.failure(write) instanceof NotHoldingException);
    }

    @Test
    void waitingWritesEndSoonAfterTheLossOfTheLease() {
        Party party = world.party();
        Lease lease = world.take(party, "import");
        party.table().silent(true);
        List<CompletableFuture<Entry>> writes = write(party.client().keyValues().ifHolding(lease), THREADS);

        world.pass(UnreliableTableFixture.LEASE.multipliedBy(2));

        assertThat(writes).allMatch(CompletableFuture::isCompletedExceptionally);
    }

    @Test
    void aTryThatMeetsATransactionOfTheHolderIsNotGranted_insteadOfFailing() {
        world.take(world.party(), "import");
        world.items.beginTransaction(List.of("import"));

        assertThat(world.await(world.party().client().lock("import").tryAcquireAsync()))
                .isEmpty();
        assertThat(world.items.conflicts()).isEqualTo(1);
    }

    @Test
    void writesOfAnotherClientUnderTheTokenDoNotCostTheHolderItsLock() {
        Lease lease = world.take(world.party(), "import");
        KeyValueStore guarded = world.party().client().keyValues().ifHolding("import", lease.token());

        for (int thread = 0; thread < THREADS; thread++) {
            keepWriting(guarded, "row/" + thread);
        }
        world.passSeconds(120);

        assertThat(failures).isEmpty();
        assertThat(lease.isValid()).isTrue();
        assertThat(world.items.conflicts()).isPositive();
    }
}
