package io.claviger.dynamodb.items;

import java.util.concurrent.CompletableFuture;

/** The table of a client, with the operations that locks need. Thread-safe. */
public interface Table extends AutoCloseable {
    /** The key attribute of the table. */
    String KEY = "lockKey";

    /**
     * Sends a write, with retries until a response comes or the timeout is reached. Returns at once.
     *
     * @param timeoutNanos the timeout
     * @return a future that never fails. It can complete on any thread, and its dependent stages must not block there
     */
    CompletableFuture<Outcome> write(Write write, long timeoutNanos);

    /** Reads the current state of an item; the read is strongly consistent. Otherwise like {@link #write}. */
    CompletableFuture<Outcome> read(String key, long timeoutNanos);

    @Override
    void close();
}
