package io.claviger.dynamodb.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Holder;
import io.claviger.Lease;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.items.LockItemLayout;
import io.claviger.dynamodb.locks.UnreliableTableFixture.Party;
import io.claviger.kv.Value;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The table's time to live does not delete the token counter of a held lock. */
@SuppressWarnings("MemberName")
class TokenCounterTest {
    private static final String COUNTER = LockItemLayout.RESERVED + "leader";

    @ParameterizedTest
    @CsvSource({"LYNK,1", "DYNALOCK,1", "LYNK,400", "DYNALOCK,400"})
    void S2_theCounterOutlivesItsLock_andExpiresAfterIt(DynamoLayout layout, int leaseDays) {
        try (UnreliableTableFixture world = new UnreliableTableFixture(layout)) {
            Party party = world.party(Duration.ofDays(leaseDays));
            Lease lease = world.take(party, "leader");

            passDays(world, 100);

            assertThat(world.await(party.client().backend().holders("leader")))
                    .extracting(Holder::token)
                    .containsExactly(lease.token());
            assertThat(party.table().writes())
                    .as("renewals, and a write of the counter twice a month")
                    .isLessThan(400);
            world.await(lease.releaseAsync());
            passDays(world, leaseDays + 31);
            assertThat(world.items.peek(COUNTER)).isEmpty();
        }
    }

    @Test
    void K3_aLeaseThatIsMadeLongerKeepsItsCounter_evenIfTheFirstWriteFails() {
        try (UnreliableTableFixture world = new UnreliableTableFixture(DynamoLayout.DYNALOCK)) {
            Party party = world.party();
            Lease lease = world.take(party, "leader");
            world.items.beginTransaction(List.of(COUNTER));
            world.await(lease.renewAsync(Duration.ofDays(400)));
            world.passSeconds(5);
            world.items.endTransaction(List.of(COUNTER));

            passDays(world, 100);

            assertThat(world.items.conflicts()).isEqualTo(1);
            world.await(party.client()
                    .keyValues()
                    .ifHolding("leader", lease.token())
                    .putAsync("row", Value.text("x")));
        }
    }

    private static void passDays(UnreliableTableFixture world, int days) {
        for (int day = 0; day < days; day++) {
            world.pass(Duration.ofDays(1));
            world.items.deleteExpired(world.wallMillis());
        }
    }
}
