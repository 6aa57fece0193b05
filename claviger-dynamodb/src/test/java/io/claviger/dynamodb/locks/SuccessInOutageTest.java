package io.claviger.dynamodb.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.NotHoldingException;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.locks.UnreliableTableFixture.Party;
import io.claviger.once.Attempt;
import io.claviger.once.Once;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests a job that succeeds while its table does not respond for longer than the lease. */
@SuppressWarnings("MemberName")
class SuccessInOutageTest {
    private final UnreliableTableFixture world = new UnreliableTableFixture(DynamoLayout.DYNALOCK);
    private final Party host = world.party(Duration.ofSeconds(9));
    private final Party other = world.party(Duration.ofSeconds(9));
    private final Once job = host.client().once("job", "k");
    private final Lease lease = world.take(host, "job");

    @AfterEach
    void close() {
        world.close();
    }

    private CompletableFuture<Void> succeedInOutage() {
        Attempt attempt = (Attempt) world.await(job.begin(lease));
        host.table().silent(true);
        return attempt.succeeded();
    }

    @Test
    void O28_theSuccessIsRecordedIfNoOtherHostHasTakenTheLock() {
        CompletableFuture<Void> recorded = succeedInOutage();
        world.passSeconds(40);
        assertThat(lease.isValid()).isFalse();
        host.table().silent(false);

        world.await(recorded);
        assertThat(world.await(job.findSuccess())).isPresent();
        world.passSeconds(1);
        assertThat(world.await(other.client().holdersAsync("job"))).isEmpty();
    }

    @Test
    void O4_theSuccessIsRefusedAfterATakeOver() {
        CompletableFuture<Void> recorded = succeedInOutage();
        world.await(other.client().lock("job").acquireAsync());
        host.table().silent(false);

        assertThat(world.awaitFailure(recorded)).isInstanceOf(NotHoldingException.class);
        assertThat(world.await(job.findSuccess())).isEmpty();
    }
}
