package io.claviger.dynamodb.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.LossReason;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.locks.ScriptedTable.Accident;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Renewals that change the length of a lease and get no answer, in every layout. */
@SuppressWarnings("MemberName")
class LeaseLengthTest {
    private static final Duration LEASE = Duration.ofSeconds(20);

    @ParameterizedTest
    @EnumSource
    void S7_renewalWithoutAnAnswerNeverLengthensTheLeaseAndMayShortenIt(DynamoLayout layout) {
        for (Duration length : List.of(LEASE.dividedBy(2), LEASE.multipliedBy(2))) {
            for (Accident accident : List.of(Accident.DONE_UNANSWERED, Accident.LOST)) {
                InMemoryContractBackend space = new InMemoryContractBackend(layout);
                ScriptedTable table = new ScriptedTable(space.items);
                try (LockClient a = LockClient.over(space.backend("a", table));
                        LockClient b = LockClient.over(space.backend("b"))) {
                    Lease lease = VirtualTimeFixture.take(a, "x", LockOptions.manualLease(LEASE));
                    List<LossReason> losses = new CopyOnWriteArrayList<>();
                    lease.onLost(losses::add);
                    CompletableFuture<Boolean> overlap =
                            VirtualTimeFixture.queue(b, "x").thenApply(next -> losses.isEmpty() || lease.isValid());
                    table.expect(accident);
                    table.expect(Collections.nCopies(200, Accident.LOST).toArray(Accident[]::new));
                    lease.renewAsync(length);
                    space.settle();
                    Duration shorter = length.compareTo(LEASE) < 0 ? length : LEASE;
                    assertThat(lease.validity()).isPositive().isLessThan(shorter);
                    space.advance(LEASE.multipliedBy(3));
                    assertThat(overlap).as("%s %s", accident, length).isCompletedWithValue(false);
                }
                space.close();
            }
        }
    }
}
