package io.claviger.dynamodb.items;

import io.claviger.kv.ReadConsistency;
import java.util.concurrent.CompletableFuture;

/** The records of one partition of a table, which DynamoDB keeps in order. Thread-safe. */
public interface KeyValueTable extends RecordTable {
    @Override
    default String keyAttribute() {
        return DynalockRecord.ID;
    }

    /**
     * Reads records in the order of their names.
     *
     * @param prefix the beginning of the names
     * @param after the name after which the listing begins; it has the prefix. Empty = from the start
     */
    CompletableFuture<DynamoOutcome> list(
            String prefix, String after, int limit, ReadConsistency consistency, long timeoutNanos);
}
