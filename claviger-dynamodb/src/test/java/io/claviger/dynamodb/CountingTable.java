package io.claviger.dynamodb;

import io.claviger.dynamodb.items.Outcome;
import io.claviger.dynamodb.items.Table;
import io.claviger.dynamodb.items.Write;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** A table that counts the client's requests. */
final class CountingTable implements Table {
    final AtomicInteger writes = new AtomicInteger();
    final AtomicInteger reads = new AtomicInteger();
    final AtomicInteger refused = new AtomicInteger();
    private final AtomicInteger underWay = new AtomicInteger();
    private final Table table;

    CountingTable(Table table) {
        this.table = table;
    }

    @Override
    public CompletableFuture<Outcome> write(Write write, long timeoutNanos) {
        writes.incrementAndGet();
        underWay.incrementAndGet();
        return table.write(write, timeoutNanos).whenComplete((outcome, never) -> {
            if (outcome instanceof Outcome.Refused) {
                refused.incrementAndGet();
            }
            underWay.decrementAndGet();
        });
    }

    @Override
    public CompletableFuture<Outcome> read(String key, long timeoutNanos) {
        reads.incrementAndGet();
        underWay.incrementAndGet();
        return table.read(key, timeoutNanos).whenComplete((outcome, never) -> underWay.decrementAndGet());
    }

    @Override
    public CompletableFuture<Outcome> list(String prefix, String after, long timeoutNanos) {
        CompletableFuture<Outcome> page = table.list(prefix, after, timeoutNanos);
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
