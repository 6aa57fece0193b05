package io.claviger.dynamodb.items;

import io.claviger.kv.ReadConsistency;
import java.util.concurrent.CompletableFuture;

/**
 * Reads and writes the single records of a key-value store. Thread-safe.
 *
 * <p>Every method returns at once. It retries the request until a response comes or the timeout is reached. The
 * future can complete on any thread, and its dependent stages must not block there.
 */
public interface RecordTable {
    /** Returns the name of an attribute that every item has. */
    String keyAttribute();

    CompletableFuture<DynamoOutcome> read(String key, ReadConsistency consistency, long timeoutNanos);

    CompletableFuture<DynamoOutcome> write(ConditionalItemWrite write, long timeoutNanos);

    /**
     * Writes an item if another item meets a condition at the same moment.
     *
     * @return {@link DynamoOutcome.GuardFailed} if the other item does not meet its condition. {@link DynamoOutcome.Success} does not
     *     contain the item
     */
    CompletableFuture<DynamoOutcome> writeIf(
            String otherKey, WriteCondition other, ConditionalItemWrite write, long timeoutNanos);
}
