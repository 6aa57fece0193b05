package io.claviger.dynamodb.records;

import io.claviger.dynamodb.items.ConditionalItemWrite;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.InMemoryItemStore;
import io.claviger.dynamodb.items.KeyValueTable;
import io.claviger.dynamodb.items.WriteCondition;
import io.claviger.dynamodb.locks.UnreliableLockTable;
import io.claviger.kv.ReadConsistency;
import java.util.concurrent.CompletableFuture;

/** The records of a table behind an unreliable network, including transactions. */
public final class UnreliableKeyValueTable implements KeyValueTable {
    private final UnreliableLockTable table;
    private final InMemoryKeyValueTable pages;

    public UnreliableKeyValueTable(UnreliableLockTable table, InMemoryItemStore items) {
        this.pages = new InMemoryKeyValueTable(items, table);
        this.table = table;
    }

    @Override
    public CompletableFuture<DynamoOutcome> read(String key, ReadConsistency consistency, long timeoutNanos) {
        return consistency == ReadConsistency.CONSISTENT
                ? table.read(key, timeoutNanos)
                : table.readEventually(key, timeoutNanos);
    }

    @Override
    public CompletableFuture<DynamoOutcome> write(ConditionalItemWrite write, long timeoutNanos) {
        return table.write(write, timeoutNanos);
    }

    @Override
    public CompletableFuture<DynamoOutcome> writeIf(
            String otherKey, WriteCondition other, ConditionalItemWrite write, long timeoutNanos) {
        return table.writeIf(otherKey, other, write, timeoutNanos);
    }

    @Override
    public CompletableFuture<DynamoOutcome> list(
            String prefix, String after, int limit, ReadConsistency consistency, long timeoutNanos) {
        return table.ask(
                timeoutNanos,
                () -> pages.list(prefix, after, limit, consistency, timeoutNanos)
                        .join());
    }
}
