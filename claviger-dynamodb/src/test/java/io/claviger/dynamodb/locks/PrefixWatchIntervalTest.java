package io.claviger.dynamodb.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.items.DynamoLockTable;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.records.DynalockKeyValueBackend;
import io.claviger.dynamodb.records.InMemoryKeyValueTable;
import io.claviger.kv.Value;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** The interval of prefix watches, in virtual time. */
class PrefixWatchIntervalTest {
    private final AtomicInteger scans = new AtomicInteger();

    @Test
    void prefixWatchesPollAtTheirInterval_andOtherWatchesAsUsual() {
        List<Object> records = new ArrayList<>();
        List<Object> one = new ArrayList<>();
        try (InMemoryContractBackend space = new InMemoryContractBackend(DynamoLayout.DYNALOCK);
                LockClient holder = space.open();
                LockClient watcher = watcher(space, Duration.ofMinutes(1))) {
            watcher.watchPrefix("job/", change -> {});
            watcher.keyValues().watchPrefix("key/", records::add);
            watcher.watch("job/a", one::add);
            space.settle();
            assertThat(holder.lock("job/a").tryAcquire()).isPresent();
            holder.keyValues().put("key/a", Value.text("1"));
            space.advance(Duration.ofSeconds(59));
            assertThat(one).hasSizeGreaterThan(1);
            assertThat(scans).hasValue(1);
            assertThat(records).hasSize(1);
            space.advance(Duration.ofSeconds(2));
            assertThat(scans).hasValue(2);
            assertThat(records).hasSize(2);
        }
    }

    private LockClient watcher(InMemoryContractBackend space, Duration interval) {
        DynamoLockTable items = new ScriptedTable(space.items);
        InvocationHandler countingScans = (proxy, method, arguments) -> {
            if (!method.getName().equals("list")) {
                return method.invoke(items, arguments);
            }
            scans.incrementAndGet();
            return CompletableFuture.completedFuture(new DynamoOutcome.ItemPage(List.of(), Optional.empty()));
        };
        DynamoLockTable table = (DynamoLockTable) Proxy.newProxyInstance(
                DynamoLockTable.class.getClassLoader(), new Class<?>[] {DynamoLockTable.class}, countingScans);
        return LockClient.over(new DynamoBackend(
                new DynamoSettings(
                        "watcher", Duration.ofSeconds(20).toNanos(), 10, Runnable::run, interval, warning -> {}),
                table,
                space.layout,
                space.time,
                new SameThreadEventLoop(),
                new SeededRandom(2),
                Optional.of(DynalockKeyValueBackend.over(new InMemoryKeyValueTable(space.items, table)))));
    }
}
