package io.claviger.dynamodb.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.ClavigerException;
import io.claviger.Lease;
import io.claviger.LockOptions;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.locks.UnreliableTableFixture.Party;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how long a waiter that was cut off from its table needs for the lock of a dead holder. */
class TakeOverAfterOutageTest {
    private static final Duration LEASE = Duration.ofSeconds(9);

    private final UnreliableTableFixture world = new UnreliableTableFixture(DynamoLayout.DYNALOCK);
    private final Party waiter = world.party(LEASE);

    @BeforeEach
    void holderDies() {
        Party holder = world.party(LEASE);
        world.take(holder, "job");
        holder.table().silent(true);
    }

    @AfterEach
    void close() {
        world.close();
    }

    private void outage(Duration length) {
        waiter.table().refuse(UnreliableLockTable.THROTTLED);
        world.pass(length);
        waiter.table().refuse(null);
    }

    private CompletableFuture<Lease> waitForOneSecond() {
        CompletableFuture<Lease> waiting = waiter.client().lock("job").acquireAsync();
        world.passSeconds(1);
        return waiting;
    }

    private void failToTry() {
        waiter.table().refuse(UnreliableLockTable.THROTTLED);
        assertThat(world.awaitFailure(waiter.client().lock("job").tryAcquireAsync()))
                .isInstanceOf(ClavigerException.class);
        // Meanwhile the client gives up the release of the grant that it may have got.
        world.passSeconds(10);
        waiter.table().refuse(null);
    }

    @Test
    void anOutageWithinTheLeaseDelaysNothing() {
        CompletableFuture<Lease> waiting = waitForOneSecond();
        outage(Duration.ofSeconds(2));
        world.pass(Duration.ofMillis(6_100));

        assertThat(waiting).isCompleted();
    }

    @Test
    void aBriefFailureAtTheEndOfTheLeaseCostsOnlyAMoment() {
        CompletableFuture<Lease> waiting = waitForOneSecond();
        world.pass(Duration.ofMillis(7_700));
        outage(Duration.ofMillis(400));
        world.pass(Duration.ofMillis(1_500));

        assertThat(waiting).isCompleted();
    }

    @Test
    void theDelayLastsFiveSecondsFromTheFirstResponse() {
        CompletableFuture<Lease> waiting = waitForOneSecond();
        outage(Duration.ofSeconds(40));
        world.pass(Duration.ofMillis(4_900));
        assertThat(waiting).isNotDone();

        world.passSeconds(3);
        assertThat(waiting).isCompleted();
    }

    @Test
    void repeatedOutagesDelayATakeOverOnlyOnce() {
        CompletableFuture<Lease> waiting = waitForOneSecond();
        for (int i = 0; i < 2; i++) {
            outage(Duration.ofSeconds(10));
            world.passSeconds(3);
        }

        assertThat(waiting).isCompleted();
    }

    @Test
    void theDelayDoesNotExtendATimeout() {
        CompletableFuture<Optional<Lease>> waiting = waiter.client().lock("job").acquireAsync(Duration.ofSeconds(25));
        world.passSeconds(1);
        outage(Duration.ofSeconds(20));
        world.passSeconds(4);

        assertThat(waiting).isCompletedWithValue(Optional.empty());
    }

    @Test
    void aLeaseThatHasEndedBeforeTheOutageIsTakenOverAtOnce() {
        world.passSeconds(60);
        failToTry();

        assertThat(world.await(waiter.client().lock("job").tryAcquireAsync())).isPresent();
    }

    @Test
    void aFailureLongAgoDelaysNothing() {
        failToTry();
        world.passSeconds(60);

        assertThat(world.await(waiter.client().lock("job").tryAcquireAsync())).isPresent();
    }

    @Test
    void aTableThatIsAlwaysSlowDelaysNothing() {
        waiter.table().slow(Duration.ZERO, Duration.ofMillis(3_500));
        Duration start = world.now();
        world.await(waiter.client()
                .lock("job", LockOptions.lease(Duration.ofSeconds(60)))
                .acquireAsync());

        // A refused write, the lease of 9 s, the end of a poll, the take-over, and the write of its token.
        assertThat(world.now().minus(start)).isLessThan(Duration.ofSeconds(25));
    }
}
