package io.claviger.dynamodb;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.DistributedLock;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.backend.UserCallbacks;
import io.claviger.dynamodb.items.DynalockItemLayout;
import io.claviger.dynamodb.items.DynalockRecord;
import io.claviger.dynamodb.items.DynamoLockTable;
import io.claviger.dynamodb.items.LockItemLayout;
import io.claviger.dynamodb.items.LynkItemLayout;
import io.claviger.dynamodb.items.MultiPermitItemLayout;
import io.claviger.dynamodb.items.NativeItemLayout;
import io.claviger.dynamodb.items.PrimaryKeyMapper;
import io.claviger.dynamodb.locks.CrashingClientTable;
import io.claviger.dynamodb.locks.DaemonThreadEventLoop;
import io.claviger.dynamodb.locks.DynamoBackend;
import io.claviger.dynamodb.locks.DynamoSettings;
import io.claviger.dynamodb.locks.RandomSource;
import io.claviger.dynamodb.sdk.SdkLockTable;
import io.claviger.spi.SystemTimeSource;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/** Takeover from crashed holders, over the wire of an emulated DynamoDB. Other tests of time use virtual time. */
@Tag("full") // waits for leases to expire
@SuppressWarnings("MemberName")
class TakeoverE2eTest {
    private static final Duration LEASE = Duration.ofSeconds(2);
    private static final LockOptions MINIMUM = LockOptions.atLeast(LEASE);
    private static final int PERMITS = 200;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final EmulatorFixture emulator = EmulatorFixture.running();
    private final String table = emulator.newTable();

    private LockClient client(DynamoLockTable wire, LockItemLayout layout) {
        DynamoSettings settings = new DynamoSettings(
                "client", LEASE.toNanos(), DynamoConfig.DEFAULT_REQUESTS_PER_SECOND, UserCallbacks.defaultExecutor());
        return LockClient.over(new DynamoBackend(
                settings, wire, layout, SystemTimeSource.INSTANCE, new DaemonThreadEventLoop(), RandomSource.REAL));
    }

    private void assertFollowed(LockItemLayout layout, Function<LockClient, DistributedLock> lock)
            throws InterruptedException {
        CrashingClientTable dying = new CrashingClientTable(new SdkLockTable(emulator.client(), table, () -> {}));
        LockClient dead = client(dying, layout);
        Lease lost = lock.apply(dead).acquire();
        dying.die();
        long start = System.nanoTime();
        try (LockClient alive = client(new SdkLockTable(emulator.client(), table, () -> {}), layout)) {
            Lease next = lock.apply(alive).acquire(TIMEOUT).orElseThrow();
            assertThat(Duration.ofNanos(System.nanoTime() - start))
                    .as("a whole lease was watched")
                    .isGreaterThanOrEqualTo(LEASE);
            assertThat(next.token()).isGreaterThan(lost.token());
            assertThat(lost.isValid()).as("over before the next was granted").isFalse();
            assertThat(alive.holders(next.name()))
                    .extracting(holder -> holder.token())
                    .containsExactly(next.token());
        }
    }

    @Test
    void L3_deadHolderOfALockIsFollowed() throws InterruptedException {
        assertFollowed(new NativeItemLayout(SystemTimeSource.INSTANCE), client -> client.lock("x"));
    }

    @Test
    void L3_deadReaderIsFollowedByAWriter() throws InterruptedException {
        NativeItemLayout layout = new NativeItemLayout(SystemTimeSource.INSTANCE);
        CrashingClientTable dying = new CrashingClientTable(new SdkLockTable(emulator.client(), table, () -> {}));
        LockClient dead = client(dying, layout);
        Lease lost = dead.readWriteLock("x").readLock().acquire();
        dying.die();
        try (LockClient alive = client(new SdkLockTable(emulator.client(), table, () -> {}), layout)) {
            Lease next = alive.readWriteLock("x").writeLock().acquire(TIMEOUT).orElseThrow();
            assertThat(lost.isValid()).isFalse();
            assertThat(next.token()).isGreaterThan(lost.token());
        }
    }

    @Test
    void L3_deadHolderOfPermitsIsFollowed() throws InterruptedException {
        assertFollowed(
                new NativeItemLayout(SystemTimeSource.INSTANCE),
                client -> client.semaphore("y", 3).permits(2));
    }

    @Test
    void L3_deadHolderInTheLayoutOfLynkIsFollowed() throws InterruptedException {
        assertFollowed(new LynkItemLayout(SystemTimeSource.INSTANCE, true), client -> client.lock("z"));
    }

    @Test
    void L3_aClientThatDiesWithHundredsOfPermitsIsFollowed() throws InterruptedException {
        NativeItemLayout layout = new NativeItemLayout(SystemTimeSource.INSTANCE);
        CrashingClientTable dying = new CrashingClientTable(new SdkLockTable(emulator.client(), table, () -> {}));
        LockClient dead = client(dying, layout);
        for (int i = 0; i < PERMITS; i++) {
            dead.semaphore("x", PERMITS, LockOptions.lease(Duration.ofMinutes(10)))
                    .acquire();
        }
        dying.die();
        shortenLeases("x");
        try (LockClient alive = client(new SdkLockTable(emulator.client(), table, () -> {}), layout)) {
            Lease all = alive.semaphore("x", PERMITS)
                    .permits(PERMITS)
                    .acquire(TIMEOUT)
                    .orElseThrow();
            assertThat(alive.holders("x")).hasSize(1);
            all.release();
        }
    }

    /** A client refuses so many short leases, but an item can have them. */
    private void shortenLeases(String name) {
        Map<String, AttributeValue> item = new HashMap<>(emulator.client()
                .getItem(get -> get.tableName(table)
                        .key(Map.of(DynamoLockTable.KEY, AttributeValue.fromS(name)))
                        .consistentRead(true))
                .join()
                .item());
        Map<String, AttributeValue> grants = new HashMap<>(
                Objects.requireNonNull(item.get(MultiPermitItemLayout.GRANTS)).m());
        grants.replaceAll((slot, stored) -> {
            Map<String, AttributeValue> grant = new HashMap<>(stored.m());
            grant.put("lease", AttributeValue.fromN(Long.toString(LEASE.toSeconds())));
            grant.remove(NativeItemLayout.LEASE_ENDS);
            return AttributeValue.fromM(grant);
        });
        assertThat(grants).hasSize(PERMITS);
        item.put(MultiPermitItemLayout.GRANTS, AttributeValue.fromM(grants));
        emulator.client().putItem(put -> put.tableName(table).item(item)).join();
    }

    @Test
    void S15_aNewClientTakesALockWithOneTryWhenItsMinimumTimeHasPassed() {
        String records = emulator.newTable(DynalockRecord.ID, DynalockRecord.NAME);
        assertTakenForAWhile(
                new NativeItemLayout(SystemTimeSource.INSTANCE),
                new SdkLockTable(emulator.client(), table, () -> {}),
                client -> client.lock("x", MINIMUM));
        assertTakenForAWhile(
                new NativeItemLayout(SystemTimeSource.INSTANCE),
                new SdkLockTable(emulator.client(), table, () -> {}),
                client -> client.semaphore("y", 3, MINIMUM).permits(2));
        assertTakenForAWhile(
                new LynkItemLayout(SystemTimeSource.INSTANCE, true),
                new SdkLockTable(emulator.client(), table, () -> {}),
                client -> client.lock("z", MINIMUM));
        assertTakenForAWhile(
                new DynalockItemLayout(SystemTimeSource.INSTANCE, true),
                new SdkLockTable(emulator.client(), records, PrimaryKeyMapper.locks("p"), () -> {}),
                client -> client.lock("x", MINIMUM));
    }

    private void assertTakenForAWhile(
            LockItemLayout layout, DynamoLockTable wire, Function<LockClient, DistributedLock> lock) {
        long start = System.nanoTime();
        try (LockClient first = client(wire, layout)) {
            lock.apply(first).tryAcquire().orElseThrow().release();
        }
        await("the takeover").atMost(TIMEOUT).until(() -> {
            try (LockClient next = client(wire, layout)) {
                return lock.apply(next).tryAcquire().isPresent();
            }
        });
        assertThat(System.nanoTime() - start).isLessThan(TIMEOUT.toNanos());
        // The end of the lease is rounded to milliseconds of the wall clock.
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(LEASE.minusMillis(10));
    }
}
