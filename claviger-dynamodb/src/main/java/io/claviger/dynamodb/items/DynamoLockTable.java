package io.claviger.dynamodb.items;

import java.util.concurrent.CompletableFuture;

/** The table of a client, with the operations that locks need. Thread-safe. */
public interface DynamoLockTable extends AutoCloseable {
    /** The key attribute of the table. */
    String KEY = "lockKey";

    /**
     * Sends a write, with retries until a response comes or the timeout is reached. Returns at once.
     *
     * @param timeoutNanos the timeout
     * @return a future that never fails. It can complete on any thread, and its dependent stages must not block there
     */
    CompletableFuture<DynamoOutcome> write(ConditionalItemWrite write, long timeoutNanos);

    /** Reads the current state of an item; the read is strongly consistent. Otherwise like {@link #write}. */
    CompletableFuture<DynamoOutcome> read(String key, long timeoutNanos);

    /**
     * Reads a page of the items whose keys start with a prefix, in any order. Otherwise like {@link #read}.
     *
     * @param after the end of the previous page; empty for the first
     */
    default CompletableFuture<DynamoOutcome> list(String prefix, String after, long timeoutNanos) {
        throw new UnsupportedOperationException("this table cannot list its locks");
    }

    /** Like {@link #list}, but never sends a copy of a slow request. A page is slow for its size, and each copy is billed. */
    default CompletableFuture<DynamoOutcome> scan(String prefix, String after, long timeoutNanos) {
        return list(prefix, after, timeoutNanos);
    }

    @Override
    void close();
}
