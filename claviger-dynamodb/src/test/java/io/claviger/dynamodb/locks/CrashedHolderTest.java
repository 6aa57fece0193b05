package io.claviger.dynamodb.locks;

import static io.claviger.dynamodb.locks.VirtualTimeFixture.done;
import static io.claviger.dynamodb.locks.VirtualTimeFixture.queue;
import static io.claviger.dynamodb.locks.VirtualTimeFixture.take;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.items.DynamoItem;
import io.claviger.dynamodb.items.NativeItemLayout;
import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Single tries of new processes: they take over from a crashed holder, and from no other holder. */
@SuppressWarnings("MemberName")
class CrashedHolderTest {
    private static final LockOptions TEN_MINUTES = LockOptions.atLeast(Duration.ofMinutes(10));

    /**
     * The longest time from the end of a crashed holder's lease until a single try succeeds: the margin, one second for
     * rounding, and the difference between the clocks of DynamoDB's hosts.
     */
    private static final Duration LATER = Duration.ofMillis(DynamoClockEstimator.MARGIN_MILLIS + 6_000);

    /** The table connection of the process that is killed. */
    private @Nullable ScriptedTable network;

    private LockClient victim(InMemoryContractBackend space) {
        network = new ScriptedTable(space.items);
        return LockClient.over(space.backend("victim", network));
    }

    private void kill() {
        Objects.requireNonNull(network).silent(true);
    }

    /** Whether a single try of a new process is granted the lock. The process releases it at once. */
    private static boolean isFree(InMemoryContractBackend space) {
        try (LockClient process = LockClient.over(space.backend("new"))) {
            return process.lock("x")
                    .tryAcquire()
                    .map(lease -> {
                        lease.close();
                        return true;
                    })
                    .orElse(false);
        }
    }

    private static void assertFreeOnlyAfter(InMemoryContractBackend space, Duration time) {
        space.advance(time);
        assertThat(isFree(space)).as("after " + time).isFalse();
        space.advance(LATER);
        assertThat(isFree(space)).as("after " + time.plus(LATER)).isTrue();
        space.close();
    }

    @ParameterizedTest
    @EnumSource
    void L3_killedHolderIsFollowedByTheFirstTryOfANewProcess(DynamoLayout layout) {
        InMemoryContractBackend space = new InMemoryContractBackend(layout);
        take(victim(space), "x");
        kill();
        assertFreeOnlyAfter(space, VirtualTimeFixture.LEASE);
    }

    @ParameterizedTest
    @EnumSource
    void L3_leaseCountsFromTheLastRenewal(DynamoLayout layout) {
        InMemoryContractBackend space = new InMemoryContractBackend(layout);
        Lease lease = take(victim(space), "x", LockOptions.manualLease(VirtualTimeFixture.LEASE));
        space.advance(Duration.ofSeconds(15));
        lease.renew();
        kill();
        assertFreeOnlyAfter(space, VirtualTimeFixture.LEASE);
    }

    @ParameterizedTest
    @EnumSource
    void L3_S15_killedHolderWithAMinimumTimeIsFollowedByOneTryAfterIt(DynamoLayout layout) {
        InMemoryContractBackend space = new InMemoryContractBackend(layout);
        take(victim(space), "x", TEN_MINUTES);
        kill();
        space.advance(Duration.ofSeconds(599));
        assertThat(isFree(space)).isFalse();
        space.advance(Duration.ofSeconds(1));
        assertThat(isFree(space)).isTrue();
        space.close();
    }

    @ParameterizedTest
    @EnumSource
    void L3_lockThatNobodyAdoptsIsFreeForOneTry(DynamoLayout layout) {
        InMemoryContractBackend space = new InMemoryContractBackend(layout);
        take(victim(space), "x").handOff(Duration.ofMinutes(1));
        kill();
        // Writing the hand-off may take up to 10 s, and its lease counts from the end of that time.
        assertFreeOnlyAfter(space, Duration.ofMinutes(1).plusSeconds(10));
    }

    @ParameterizedTest
    @EnumSource
    void L3_killedAdopterIsFollowedByOneTry(DynamoLayout layout) {
        InMemoryContractBackend space = new InMemoryContractBackend(layout);
        String text;
        try (LockClient first = LockClient.over(space.backend("first"))) {
            text = take(first, "x").handOff(Duration.ofMinutes(1));
        }
        victim(space).adopt(text);
        kill();
        assertFreeOnlyAfter(space, VirtualTimeFixture.LEASE);
    }

    @Test
    void L3_permitsOfAKilledHolderAreFreeForOneTry() {
        InMemoryContractBackend space = new InMemoryContractBackend(DynamoLayout.NATIVE);
        LockClient killed = victim(space);
        done(killed.readWriteLock("rw").readLock().acquireAsync());
        done(killed.semaphore("s", 2).permits(2).acquireAsync());
        space.advance(Duration.ofSeconds(30));
        kill();
        space.advance(VirtualTimeFixture.LEASE.plus(LATER));
        try (LockClient process = LockClient.over(space.backend("new"))) {
            assertThat(process.readWriteLock("rw").writeLock().tryAcquire()).isPresent();
            assertThat(process.semaphore("s", 2).permits(2).tryAcquire()).isPresent();
        }
        space.close();
    }

    @ParameterizedTest
    @EnumSource
    void S6_holderThatRenewsIsNeverFollowed(DynamoLayout layout) {
        InMemoryContractBackend space = new InMemoryContractBackend(layout);
        LockClient holder = victim(space);
        space.advance(Duration.ofHours(10));
        Lease lease = take(holder, "x");
        for (int i = 0; i < 300; i++) {
            assertThat(isFree(space)).isFalse();
            space.advance(Duration.ofSeconds(1));
        }
        lease.release();
        holder.close();
        assertThat(isFree(space)).isTrue();
        space.close();
    }

    /** The clocks of a machine that was suspended: they have stood still, and the process cannot notice it. */
    private static final class StoppedClocks implements TimeSource {
        private final TimeSource real;
        private Duration behind = Duration.ZERO;

        StoppedClocks(TimeSource real) {
            this.real = real;
        }

        @Override
        public long nanoTime() {
            return real.nanoTime() - behind.toNanos();
        }

        @Override
        public long wallMillis() {
            return real.wallMillis() - behind.toMillis();
        }

        @Override
        public Timer schedule(Runnable task, long delayNanos) {
            return real.schedule(task, delayNanos);
        }
    }

    @ParameterizedTest
    @EnumSource
    void S7_grantOfAMachineWhoseClocksStoodStillIsNotTakenAway(DynamoLayout layout) {
        InMemoryContractBackend space = new InMemoryContractBackend(layout);
        StoppedClocks clocks = new StoppedClocks(space.time);
        LockClient resumed = LockClient.over(space.backend("resumed", new ScriptedTable(space.items), clocks));
        String text;
        try (LockClient other = LockClient.over(space.backend("other"))) {
            text = take(other, "adopted").handOff(Duration.ofHours(2));
        }
        space.advance(Duration.ofHours(1));
        clocks.behind = Duration.ofHours(1);
        Lease adopted = resumed.adopt(text);
        Lease lease = take(resumed, "x", LockOptions.manualLease(Duration.ofMinutes(1)));
        space.advance(Duration.ofSeconds(30));
        clocks.behind = Duration.ofHours(1).plusSeconds(30);
        lease.renew();
        // The first write of the renewal has named an end that has passed by then, with its margin.
        space.advance(Duration.ofSeconds(55));
        assertThat(List.of(lease.isValid(), adopted.isValid())).containsOnly(true);
        assertThat(isFree(space)).isFalse();
        try (LockClient process = LockClient.over(space.backend("new"))) {
            assertThat(process.lock("adopted").tryAcquire()).isEmpty();
        }
        resumed.close();
        space.close();
    }

    @Test
    void S6_lockThatAClientOfLynkHasAdoptedIsWatchedForAWholeLease() {
        InMemoryContractBackend space = new InMemoryContractBackend(DynamoLayout.LYNK);
        take(victim(space), "x").handOff(VirtualTimeFixture.LEASE);
        kill();
        // A refresh of lynk changes these two attributes.
        DynamoItem parked = space.items.peek("x").orElseThrow();
        space.items.put("x", parked.with(NativeItemLayout.VERSION, "lynk").with(NativeItemLayout.HOST, "host"));
        space.advance(Duration.ofHours(1));
        assertThat(isFree(space)).isFalse();
        try (LockClient process = LockClient.over(space.backend("new"))) {
            CompletableFuture<Lease> waiting = queue(process, "x");
            space.advance(VirtualTimeFixture.LEASE.minusSeconds(1));
            assertThat(waiting).isNotDone();
            space.advance(Duration.ofSeconds(2));
            assertThat(done(waiting).isValid()).isTrue();
        }
        space.close();
    }

    @ParameterizedTest
    @EnumSource
    void S2_killedHolderLeavesTheListOfAClientThatOnlyLocks(DynamoLayout layout) {
        try (InMemoryContractBackend space = new InMemoryContractBackend(layout);
                LockClient observer = LockClient.over(space.backend("observer"))) {
            take(victim(space), "x");
            kill();
            assertThat(observer.holders("x")).hasSize(1);
            space.advance(VirtualTimeFixture.LEASE.plus(LATER));
            assertThat(observer.holders("x")).isEmpty();
        }
    }
}
