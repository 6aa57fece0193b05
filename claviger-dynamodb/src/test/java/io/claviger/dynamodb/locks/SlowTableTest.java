package io.claviger.dynamodb.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockOptions;
import io.claviger.UnavailableException;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.locks.UnreliableTableFixture.Party;
import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.Value;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A slow table costs time, not locks. */
@SuppressWarnings("MemberName")
class SlowTableTest {
    private static final Duration SLOW = Duration.ofSeconds(5);

    /** The default grace of {@code claviger run}, which stops its command when less validity is left. */
    private static final Duration GRACE = Duration.ofSeconds(5);

    @ParameterizedTest
    @CsvSource({"NATIVE,0,5", "NATIVE,5,0", "LYNK,0,5", "LYNK,5,0", "DYNALOCK,0,5", "DYNALOCK,5,0", "DYNALOCK,3,2"})
    void S7_locksAreKeptGrantedAndReleasedWhileEveryCallTakesFiveSeconds(DynamoLayout layout, int there, int back) {
        try (UnreliableTableFixture world = new UnreliableTableFixture(layout)) {
            Party holder = world.party();
            Party newcomer = world.party();
            Lease held = world.take(holder, "held");
            List.of(holder, newcomer)
                    .forEach(party -> party.table().slow(Duration.ofSeconds(there), Duration.ofSeconds(back)));

            Lease fresh = world.take(newcomer, "free");
            CompletableFuture<Lease> waiting = newcomer.client().lock("held").acquireAsync();
            for (int second = 0; second < 300; second++) {
                assertThat(List.of(held, fresh))
                        .allMatch(lease -> lease.validity().compareTo(GRACE) > 0);
                world.passSeconds(1);
            }

            assertThat(waiting).isNotDone();
            world.await(held.releaseAsync());
            Lease next = world.await(waiting);
            assertThat(next.token()).isGreaterThan(held.token());
            String text = world.await(next.handOffAsync(Duration.ofMinutes(1)));
            assertThat(world.await(holder.client().backend().adopt(text)).isValid())
                    .isTrue();
            assertThat(world.warnings).isEmpty();
        }
    }

    @Test
    void S7_validityCountsFromTheSending_notFromTheSlowAnswer() {
        try (UnreliableTableFixture world = new UnreliableTableFixture(DynamoLayout.NATIVE)) {
            Party party = world.party();
            party.table().slow(Duration.ZERO, SLOW);

            Lease lease = world.take(party, "job");

            assertThat(lease.validity()).isLessThan(UnreliableTableFixture.LEASE.minus(SLOW));
        }
    }

    @ParameterizedTest
    @CsvSource({"NATIVE,2", "LYNK,3", "DYNALOCK,3"})
    void aCycleOnATableThatStaysSlowCostsNoMoreWrites(DynamoLayout layout, int writes) {
        try (UnreliableTableFixture world = new UnreliableTableFixture(layout)) {
            Party party = world.party();
            party.table().slow(Duration.ZERO, SLOW);
            world.await(world.take(party, "first").releaseAsync());
            int before = party.table().writes();

            world.await(world.take(party, "second").releaseAsync());

            assertThat(party.table().writes() - before).isEqualTo(writes);
        }
    }

    @Test
    void recordsAndListingsAreServedWhileEveryAnswerTakesFiveSeconds() {
        try (UnreliableTableFixture world = new UnreliableTableFixture(DynamoLayout.DYNALOCK)) {
            Party party = world.party();
            KeyValueStore store = party.client().keyValues();
            party.table().slow(Duration.ZERO, SLOW);
            Lease lease = world.take(party, "job");

            Entry plain = world.await(store.putAsync("row/1", Value.text("plain")));
            Entry guarded = world.await(store.ifHolding(lease).putAsync("row/2", Value.text("guarded")));

            assertThat(world.await(store.getAsync("row/1"))).contains(plain);
            assertThat(world.await(store.listAsync("row/")).entries()).containsExactly(plain, guarded);
            assertThat(world.await(party.client().backend().holdersByPrefix("j", 10)))
                    .containsOnlyKeys("job");
            assertThat(lease.isValid()).isTrue();
        }
    }

    @Test
    void aTableThatIsTooSlowForTheLeaseIsNamed_andALongerLeaseHelps() {
        try (UnreliableTableFixture world = new UnreliableTableFixture(DynamoLayout.DYNALOCK)) {
            Party party = world.party();
            party.table().slow(Duration.ZERO, Duration.ofSeconds(9));

            assertThat(world.awaitFailure(party.client().lock("job").tryAcquireAsync()))
                    .isInstanceOf(UnavailableException.class)
                    .hasMessageContaining("more than half of the lease of 30s")
                    .hasMessageContaining("use a longer lease");

            party.table().slow(Duration.ZERO, Duration.ofSeconds(20));
            LockOptions longer = LockOptions.lease(Duration.ofMinutes(5));
            Lease lease = world.await(party.client().lock("other", longer).tryAcquireAsync())
                    .orElseThrow();
            world.await(lease.releaseAsync());
        }
    }

    @Test
    void aWaitWithoutLimitWarnsIfEachGrantIsTooLate() {
        try (UnreliableTableFixture world = new UnreliableTableFixture(DynamoLayout.DYNALOCK)) {
            Party party = world.party();
            party.table().slow(Duration.ZERO, Duration.ofSeconds(9));
            var waiting = party.client().lock("job").acquireAsync();
            world.passSeconds(300);

            assertThat(waiting).isNotDone();
            assertThat(world.warnings)
                    .anySatisfy(text -> assertThat(text).contains("'job' keeps waiting", "use a longer lease"));
            party.table().slow(Duration.ZERO, Duration.ZERO);
            world.await(world.await(waiting).releaseAsync());
        }
    }

    @Test
    void aWaitThatEndsWhileTheTableIsSilentDoesNotSayThatTheLockIsTaken() {
        try (UnreliableTableFixture world = new UnreliableTableFixture(DynamoLayout.NATIVE)) {
            Party party = world.party();
            party.table().silent(true);

            assertThat(world.awaitFailure(party.client().lock("job").acquireAsync(Duration.ofSeconds(5))))
                    .isInstanceOf(UnavailableException.class)
                    .hasMessageContaining("no response");
        }
    }
}
