package io.claviger.dynamodb;

import io.claviger.dynamodb.items.ConditionalItemWrite;
import io.claviger.dynamodb.items.DynamoLockTable;
import io.claviger.dynamodb.items.DynamoOutcome;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** A table that counts the client's requests. */
final class CountingTable implements DynamoLockTable {
    final AtomicInteger writes = new AtomicInteger();
    final AtomicInteger reads = new AtomicInteger();
    final AtomicInteger refused = new AtomicInteger();
    private final AtomicInteger underWay = new AtomicInteger();
    private final DynamoLockTable table;

    CountingTable(DynamoLockTable table) {
        this.table = table;
    }

    @Override
    public CompletableFuture<DynamoOutcome> write(ConditionalItemWrite write, long timeoutNanos) {
        writes.incrementAndGet();
        underWay.incrementAndGet();
        return table.write(write, timeoutNanos).whenComplete((outcome, never) -> {
            if (outcome instanceof DynamoOutcome.ConditionFailed) {
                refused.incrementAndGet();
            }
            underWay.decrementAndGet();
        });
    }

    @Override
    public CompletableFuture<DynamoOutcome> read(String key, long timeoutNanos) {
        reads.incrementAndGet();
        underWay.incrementAndGet();
        return table.read(key, timeoutNanos).whenComplete((outcome, never) -> underWay.decrementAndGet());
    }

    @Override
    public CompletableFuture<DynamoOutcome> list(String prefix, String after, long timeoutNanos) {
        CompletableFuture<DynamoOutcome> page = table.list(prefix, after, timeoutNanos);
        reads.incrementAndGet();
        underWay.incrementAndGet();
        return page.whenComplete((outcome, never) -> underWay.decrementAndGet());
    }

    boolean isQuiet() {
        return underWay.get() == 0;
    }

    @Override
    public void close() {
        table.close();
    }
}
