package io.claviger.dynamodb.locks;

import static io.claviger.dynamodb.locks.VirtualTimeFixture.done;
import static io.claviger.dynamodb.locks.VirtualTimeFixture.queue;
import static io.claviger.dynamodb.locks.VirtualTimeFixture.take;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Holder;
import io.claviger.IndeterminateException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.locks.ScriptedTable.Accident;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Jobs that several hosts start, but that must run only once, in every layout. Each client is a process of its own. */
@SuppressWarnings("MemberName")
class MinimumTimeTest {
    private static final LockOptions TEN_MINUTES = LockOptions.atLeast(Duration.ofMinutes(10));
    private static final Duration JOB = Duration.ofMillis(50);

    /**
     * Runs the job if a single try is granted, as {@code claviger run --no-wait} does. The machine's clock is ahead by
     * the given time. Returns the number of runs.
     */
    private static int runs(InMemoryContractBackend space, Duration clockAhead) {
        SkewedTime clock = new SkewedTime(space.time, 1, 0, clockAhead.toMillis());
        try (LockClient process = LockClient.over(space.backend("host", new ScriptedTable(space.items), clock))) {
            Optional<Lease> lease = process.lock("job", TEN_MINUTES).tryAcquire();
            lease.ifPresent(held -> {
                space.advance(JOB);
                held.release();
            });
            return lease.isPresent() ? 1 : 0;
        }
    }

    @ParameterizedTest
    @EnumSource
    void S15_jobThatThreeHostsStartRunsOncePerTick(DynamoLayout layout) {
        InMemoryContractBackend space = new InMemoryContractBackend(layout);
        for (int tick = 0; tick < 3; tick++) {
            int runs = 0;
            for (int ahead : List.of(3, 0, -2)) {
                runs += runs(space, Duration.ofSeconds(ahead));
                space.advance(Duration.ofMillis(2_500));
            }
            assertThat(runs).as("in tick %d", tick).isEqualTo(1);
            space.advance(Duration.ofMinutes(15));
        }
        space.close();
    }

    @ParameterizedTest
    @EnumSource
    void S15_newProcessTakesTheLockWithOneTryAsSoonAsTheTimeHasPassed(DynamoLayout layout) {
        InMemoryContractBackend space = new InMemoryContractBackend(layout);
        assertThat(runs(space, Duration.ZERO)).isEqualTo(1);
        space.advance(Duration.ofSeconds(599));
        assertThat(runs(space, Duration.ZERO)).isZero();
        space.advance(Duration.ofSeconds(1));
        assertThat(runs(space, Duration.ZERO)).isEqualTo(1);
        space.close();
    }

    @ParameterizedTest
    @EnumSource
    void S15_lockOfAKilledHolderIsTakenOverWhenTheTimeHasPassed(DynamoLayout layout) {
        InMemoryContractBackend space = new InMemoryContractBackend(layout);
        ScriptedTable network = new ScriptedTable(space.items);
        LockClient killed = LockClient.over(space.backend("killed", network));
        take(killed, "job", TEN_MINUTES);
        network.silent(true);
        try (LockClient other = LockClient.over(space.backend("other"))) {
            CompletableFuture<Lease> waiting = queue(other, "job");
            space.advance(Duration.ofSeconds(599));
            assertThat(waiting).isNotDone();
            space.advance(Duration.ofSeconds(2));
            assertThat(done(waiting).isValid()).isTrue();
        }
        space.close();
    }

    @ParameterizedTest
    @EnumSource
    void S15_releaseThatIsNotAnsweredIsRepeatedAndKeepsTheLockTaken(DynamoLayout layout) {
        for (Accident accident :
                List.of(Accident.REPEATED, Accident.DONE_UNANSWERED, Accident.LOST, Accident.THROTTLED)) {
            InMemoryContractBackend space = new InMemoryContractBackend(layout);
            ScriptedTable table = new ScriptedTable(space.items);
            LockClient client = LockClient.over(space.backend("a", table));
            Lease lease = take(client, "job", TEN_MINUTES);
            table.expect(accident, accident);
            CompletableFuture<Void> released = lease.releaseAsync();
            space.advance(Duration.ofSeconds(1));
            assertThat(released).as("%s", accident).isCompleted();
            client.close();
            assertThat(runs(space, Duration.ZERO)).isZero();
            space.advance(Duration.ofMinutes(10));
            assertThat(runs(space, Duration.ZERO)).isEqualTo(1);
            space.close();
        }
    }

    @ParameterizedTest
    @EnumSource
    void S15_grantThatNobodyUsedIsFreeAtOnce(DynamoLayout layout) {
        InMemoryContractBackend space = new InMemoryContractBackend(layout);
        ScriptedTable table = new ScriptedTable(space.items);
        try (LockClient client = LockClient.over(space.backend("a", table))) {
            table.expect(Accident.DONE_UNANSWERED);
            assertThatThrownBy(() -> client.lock("job", TEN_MINUTES).tryAcquire())
                    .isInstanceOf(IndeterminateException.class);
            space.advance(Duration.ofSeconds(1));
            table.expect(Accident.HELD_UP);
            CompletableFuture<Lease> crossed = client.lock("job", TEN_MINUTES).acquireAsync();
            crossed.cancel(true);
            table.arrive();
            assertThat(runs(space, Duration.ZERO)).isEqualTo(1);
        }
        space.close();
    }

    @ParameterizedTest
    @EnumSource
    void holderIsToldUntilTheTimeHasPassed(DynamoLayout layout) {
        InMemoryContractBackend space = new InMemoryContractBackend(layout);
        runs(space, Duration.ZERO);
        try (LockClient observer = LockClient.over(space.backend("observer"))) {
            CompletableFuture<List<Holder>> holders = observer.holdersAsync("job");
            space.advance(Duration.ofSeconds(1));
            assertThat(done(holders)).extracting(Holder::label).containsExactly("host");
            space.advance(Duration.ofMinutes(10));
            assertThat(observer.holders("job")).isEmpty();
        }
        space.close();
    }
}
