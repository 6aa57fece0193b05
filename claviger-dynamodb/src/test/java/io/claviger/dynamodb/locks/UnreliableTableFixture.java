package io.claviger.dynamodb.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.dynamodb.DynamoConfig;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.items.InMemoryItemStore;
import io.claviger.dynamodb.records.UnreliableKeyValueTable;
import io.claviger.spi.SendTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Clients of a {@link UnreliableLockTable} each, in virtual time. Their requests take time, so tests use asynchronous calls. */
final class UnreliableTableFixture implements AutoCloseable {
    static final Duration LEASE = Duration.ofSeconds(30);
    private static final Duration STEP = Duration.ofMillis(10);
    private static final int MAX_STEPS = 100_000;

    private final InMemoryContractBackend space;
    private final List<SameThreadEventLoop> loops = new ArrayList<>();
    final InMemoryItemStore items;
    final List<String> warnings = new ArrayList<>();

    /** A client, and its way to the table. */
    record Party(LockClient client, UnreliableLockTable table) {}

    UnreliableTableFixture(DynamoLayout layout) {
        space = new InMemoryContractBackend(layout);
        items = space.items;
    }

    Party party() {
        return party(LEASE);
    }

    Party party(Duration lease) {
        return party(lease, "client");
    }

    Party party(Duration lease, String label) {
        UnreliableLockTable table = new UnreliableLockTable(items, space.time).readingConsistently();
        SameThreadEventLoop loop = new SameThreadEventLoop();
        loops.add(loop);
        DynamoBackend backend = new DynamoBackend(
                new DynamoSettings(
                        label,
                        lease.toNanos(),
                        10,
                        Runnable::run,
                        DynamoConfig.DEFAULT_PREFIX_WATCH_INTERVAL,
                        warnings::add),
                table,
                space.layout,
                space.time,
                loop,
                new SeededRandom(loops.size()),
                TableFeatures.records(space.layout, new UnreliableKeyValueTable(table, items)));
        backend.serviceClock().addSample(items.dateMillis(), SendTime.now(space.time));
        return new Party(LockClient.over(backend), table);
    }

    Lease take(Party party, String name) {
        return await(party.client().lock(name).tryAcquireAsync()).orElseThrow();
    }

    void pass(Duration time) {
        space.time.advance(time);
    }

    void passSeconds(long seconds) {
        pass(Duration.ofSeconds(seconds));
    }

    Duration now() {
        return Duration.ofNanos(space.time.nanoTime());
    }

    long wallMillis() {
        return space.time.wallMillis();
    }

    /** Lets time pass until a future is done, and returns its result. */
    <T> T await(CompletableFuture<T> future) {
        passUntilDone(future);
        return future.join();
    }

    /** Lets time pass until a future has failed, and returns its exception. */
    Throwable awaitFailure(CompletableFuture<?> future) {
        passUntilDone(future);
        return VirtualTimeFixture.failure(future);
    }

    private void passUntilDone(CompletableFuture<?> future) {
        for (int i = 0; i < MAX_STEPS && !future.isDone(); i++) {
            pass(STEP);
        }
        assertThat(future).isDone();
    }

    @Override
    public void close() {
        loops.forEach(SameThreadEventLoop::check);
        space.close();
    }
}
