package io.claviger.dynamodb.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.dynamodb.DynamoConfig;
import io.claviger.dynamodb.items.DynalockItemLayout;
import io.claviger.dynamodb.items.DynalockRecord;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.InMemoryItemStore;
import io.claviger.dynamodb.items.KeyValueTable;
import io.claviger.dynamodb.locks.DynamoBackend;
import io.claviger.dynamodb.locks.DynamoSettings;
import io.claviger.dynamodb.locks.SameThreadEventLoop;
import io.claviger.dynamodb.locks.SeededRandom;
import io.claviger.dynamodb.locks.UnreliableLockTable;
import io.claviger.kv.Value;
import io.claviger.test.VirtualTime;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class RecordRetryTest {
    @Test
    void S7_aRetryCallsTheSdkOnTheLoop_andNotInTheThreadOfTheTimers() {
        VirtualTime time = new VirtualTime();
        SameThreadEventLoop loop = new SameThreadEventLoop();
        List<Boolean> onLoop = new ArrayList<>();
        KeyValueTable throttled = (KeyValueTable) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {KeyValueTable.class}, (proxy, method, arguments) -> {
                    onLoop.add(loop.isCurrent());
                    return CompletableFuture.completedFuture(
                            new DynamoOutcome.Failed(DynamoOutcome.WriteEffect.NOT_DONE, "throttled"));
                });
        try (LockClient client = LockClient.over(new DynamoBackend(
                new DynamoSettings("client", DynamoConfig.DEFAULT_LEASE.toNanos(), 5, Runnable::run),
                new UnreliableLockTable(new InMemoryItemStore(DynalockRecord.ID), time),
                new DynalockItemLayout(time, true),
                time,
                loop,
                new SeededRandom(1),
                Optional.of(DynalockKeyValueBackend.over(throttled))))) {
            CompletableFuture<?> write = client.keyValues().putAsync("k", Value.text("v"));
            onLoop.clear();

            time.advance(Duration.ofMinutes(5));

            assertThat(write).isCompletedExceptionally();
            assertThat(onLoop).containsOnly(true);
        }
    }
}
