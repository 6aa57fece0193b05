package io.claviger.dynamodb.records;

import io.claviger.dynamodb.items.ConditionalItemWrite;
import io.claviger.dynamodb.items.DynalockRecord;
import io.claviger.dynamodb.items.DynamoItem;
import io.claviger.dynamodb.items.DynamoLockTable;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.InMemoryItemStore;
import io.claviger.dynamodb.items.KeyValueTable;
import io.claviger.dynamodb.items.WriteCondition;
import io.claviger.kv.ReadConsistency;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The records of a table in memory. It answers before the call returns. Writes go through a table that can simulate failures. */
public final class InMemoryKeyValueTable implements KeyValueTable {
    /** The most items in a page. DynamoDB also ends a page early, but by its size in bytes. */
    private static final int PAGE = 10;

    private final InMemoryItemStore items;
    private final DynamoLockTable table;

    public InMemoryKeyValueTable(InMemoryItemStore items, DynamoLockTable table) {
        this.items = items;
        this.table = table;
    }

    @Override
    public CompletableFuture<DynamoOutcome> read(String key, ReadConsistency consistency, long timeoutNanos) {
        return table.read(key, timeoutNanos);
    }

    @Override
    public CompletableFuture<DynamoOutcome> write(ConditionalItemWrite write, long timeoutNanos) {
        return table.write(write, timeoutNanos);
    }

    @Override
    public CompletableFuture<DynamoOutcome> writeIf(
            String otherKey, WriteCondition other, ConditionalItemWrite write, long timeoutNanos) {
        return CompletableFuture.completedFuture(items.writeIf(otherKey, other, write, false));
    }

    @Override
    public CompletableFuture<DynamoOutcome> list(
            String prefix, String after, int limit, ReadConsistency consistency, long timeoutNanos) {
        List<String> keys = items.keys(prefix);
        int from = after.isEmpty()
                ? 0
                : (int) keys.stream().filter(key -> isUpTo(key, after)).count();
        int to = Math.min(keys.size(), from + Math.min(limit, PAGE));
        List<DynamoItem> page = keys.subList(from, to).stream()
                .map(key -> items.peek(key).orElseThrow().with(DynalockRecord.NAME, key))
                .toList();
        Optional<String> next = to < keys.size() ? Optional.of(keys.get(to - 1)) : Optional.empty();
        return CompletableFuture.completedFuture(new DynamoOutcome.ItemPage(page, next));
    }

    private static boolean isUpTo(String key, String after) {
        return Arrays.compare(key.codePoints().toArray(), after.codePoints().toArray()) <= 0;
    }
}
