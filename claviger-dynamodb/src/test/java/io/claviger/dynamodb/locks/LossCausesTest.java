package io.claviger.dynamodb.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LockListener;
import io.claviger.LockOptions;
import io.claviger.RejectedException;
import io.claviger.Watch;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.locks.UnreliableTableFixture.Party;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Losses and watches name the reason why the table refuses. */
@SuppressWarnings("MemberName")
class LossCausesTest {
    private final UnreliableTableFixture world = new UnreliableTableFixture(DynamoLayout.DYNALOCK);
    private final Party party = world.party();

    @AfterEach
    void close() {
        world.close();
    }

    @Test
    void aRefusalIsReportedAtOnceAndOnce_andTheRenewalsGoOn() {
        List<Lease> leases = List.of(world.take(party, "a"), world.take(party, "b"));
        party.table().refuse(UnreliableLockTable.EXPIRED);

        world.passSeconds(11);
        assertThat(world.warnings).singleElement().asString().contains("cannot be renewed", "ExpiredTokenException");
        assertThat(leases.get(0).renewalFailure()).contains(UnreliableLockTable.EXPIRED.message());

        world.passSeconds(10);
        party.table().refuse(null);
        world.passSeconds(60);
        assertThat(leases)
                .allMatch(lease -> lease.isValid() && lease.renewalFailure().isEmpty());
        assertThat(world.warnings).hasSize(1);
    }

    @Test
    void theLeaseOfAPoolSaysWhyItsRenewalsFail() {
        try (UnreliableTableFixture pools = new UnreliableTableFixture(DynamoLayout.NATIVE)) {
            Party holder = pools.party();
            Lease item = pools.await(holder.client().pool("gpus", List.of("a")).acquireAsync());
            assertThat(item.renewalFailure()).isEmpty();
            holder.table().refuse(UnreliableLockTable.EXPIRED);

            pools.passSeconds(11);

            assertThat(item.renewalFailure()).contains(UnreliableLockTable.EXPIRED.message());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void S7_aLossNamesItsCause_evenIfTheLastRenewalTimesOut(boolean throttled) {
        DynamoOutcome.Failed cause = throttled ? UnreliableLockTable.THROTTLED : UnreliableLockTable.EXPIRED;
        Lease lease = world.await(party.client()
                .withListener(request -> new LockListener.Use() {})
                .lock("job", LockOptions.DEFAULT.withAtMost(Duration.ofHours(1)))
                .acquireAsync());
        List<Optional<String>> told = new ArrayList<>();
        lease.onLost(reason -> told.add(lease.renewalFailure()));
        party.table().refuse(cause);
        world.passSeconds(15);
        party.table().silent(true);
        world.passSeconds(20);

        assertThat(told).singleElement().asString().contains(cause.message(), "timed out");
        assertThatThrownBy(lease::checkpoint)
                .isInstanceOf(LeaseLostException.class)
                .hasMessageContaining(cause.message());
    }

    @Test
    void anUnconfirmedReleaseOrHandOffNamesItsCause() {
        Lease released = world.take(party, "a");
        Lease handedOff = world.take(party, "b");
        party.table().refuse(UnreliableLockTable.EXPIRED);

        assertThat(world.awaitFailure(released.releaseAsync())).hasMessageContaining("ExpiredTokenException");
        assertThat(world.awaitFailure(handedOff.handOffAsync(Duration.ofMinutes(1))))
                .hasMessageContaining("ExpiredTokenException");
    }

    private Watch watch(String kind, List<Object> events) {
        return switch (kind) {
            case "lock" -> party.client().watch("job", events::add);
            case "locks" -> party.client().watchPrefix("j", events::add);
            case "record" -> party.client().keyValues().watch("job", events::add);
            default -> party.client().keyValues().watchPrefix("j", events::add);
        };
    }

    @ParameterizedTest
    @ValueSource(strings = {"lock", "locks", "record", "records"})
    void aWatchReportsThrottlingAndRefusalsAndGoesOn_butEndsAfterALeaseOfRefusals(String kind) {
        List<Object> events = new ArrayList<>();
        Watch watch = watch(kind, events);
        world.passSeconds(2);

        party.table().refuse(UnreliableLockTable.THROTTLED);
        world.passSeconds(120);
        assertThat(world.warnings).singleElement().asString().contains("a watch", "ThrottlingException");

        party.table().refuse(UnreliableLockTable.EXPIRED);
        world.passSeconds(3);
        assertThat(world.warnings).hasSize(2).last().asString().contains("a watch", "ExpiredTokenException");

        world.take(world.party(), "job");
        party.table().refuse(null);
        world.passSeconds(60);
        assertThat(events).hasSizeGreaterThan(1);

        party.table().refuse(UnreliableLockTable.EXPIRED);
        world.passSeconds(29);
        assertThat(watch.ended()).isNotDone();
        world.passSeconds(5);
        assertThat(VirtualTimeFixture.failure(watch.ended()))
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("ExpiredTokenException");
    }

    @Test
    void aWatchThatIsRefusedFromTheStartEndsAtOnce() {
        party.table().refuse(UnreliableLockTable.EXPIRED);
        Watch watch = watch("lock", new ArrayList<>());

        world.passSeconds(1);

        assertThat(VirtualTimeFixture.failure(watch.ended())).hasMessageContaining("ExpiredTokenException");
        assertThat(world.warnings).isEmpty();
    }
}
