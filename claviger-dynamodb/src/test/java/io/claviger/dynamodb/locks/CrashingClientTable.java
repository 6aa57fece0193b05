package io.claviger.dynamodb.locks;

import io.claviger.dynamodb.items.ConditionalItemWrite;
import io.claviger.dynamodb.items.DynamoLockTable;
import io.claviger.dynamodb.items.DynamoOutcome;
import java.util.concurrent.CompletableFuture;

/** The connection of a process that may die. After that, it sends nothing, and no answer arrives. */
public final class CrashingClientTable implements DynamoLockTable {
    private final DynamoLockTable table;
    private volatile boolean dead;

    public CrashingClientTable(DynamoLockTable table) {
        this.table = table;
    }

    public void die() {
        dead = true;
    }

    @Override
    public CompletableFuture<DynamoOutcome> write(ConditionalItemWrite write, long timeoutNanos) {
        return dead ? new CompletableFuture<>() : table.write(write, timeoutNanos);
    }

    @Override
    public CompletableFuture<DynamoOutcome> read(String key, long timeoutNanos) {
        return dead ? new CompletableFuture<>() : table.read(key, timeoutNanos);
    }

    @Override
    public void close() {
        table.close();
    }
}
