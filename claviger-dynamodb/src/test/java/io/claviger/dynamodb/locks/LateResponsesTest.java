package io.claviger.dynamodb.locks;

import static io.claviger.dynamodb.locks.VirtualTimeFixture.done;
import static io.claviger.dynamodb.locks.VirtualTimeFixture.queue;
import static io.claviger.dynamodb.locks.VirtualTimeFixture.take;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.locks.ScriptedTable.Accident;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Delays the response to each write that begins or renews a lease. */
class LateResponsesTest {
    private static final Duration LEASE = Duration.ofSeconds(20);
    private static final Duration DELAY = Duration.ofSeconds(4);
    private static final LockOptions MANUAL = LockOptions.manualLease(LEASE);

    private final InMemoryContractBackend space = new InMemoryContractBackend(DynamoLayout.NATIVE);
    private final ScriptedTable table = new ScriptedTable(space.items);
    private final LockClient a = LockClient.over(space.backend("a", table));
    private final LockClient b = LockClient.over(space.backend("b"));

    @AfterEach
    void close() {
        a.close();
        b.close();
        space.close();
    }

    @Test
    void S7_aGrantCountsFromTheSending() {
        assertEndsBeforeTheNextGrant(() -> a.lock("x", MANUAL).acquireAsync());
    }

    @Test
    void S7_aRenewalCountsFromTheSending() {
        Lease lease = take(a, "x", MANUAL);
        assertEndsBeforeTheNextGrant(() -> lease.renewAsync().thenApply(renewed -> lease));
    }

    @Test
    void S7_anAdoptionCountsFromTheSending() {
        String ticket = done(take(b, "x", MANUAL).handOffAsync(LEASE));
        // The clock passes the token, so that one write suffices.
        space.advance(DELAY);
        assertEndsBeforeTheNextGrant(() -> a.adoptAsync(ticket));
    }

    private void assertEndsBeforeTheNextGrant(Supplier<CompletableFuture<Lease>> write) {
        table.expect(Accident.HELD_UP);
        CompletableFuture<Lease> late = write.get();
        CompletableFuture<Lease> next = queue(b, "x");
        space.advance(DELAY);
        assertThat(late).isNotDone();
        table.arrive();
        Lease lease = done(late);
        assertThat(lease.validity()).isPositive().isLessThan(LEASE.minus(DELAY));

        CompletableFuture<Boolean> overlap = next.thenApply(granted -> lease.isValid());
        space.advance(LEASE.multipliedBy(2));
        assertThat(done(overlap)).as("two holders").isFalse();
    }
}
