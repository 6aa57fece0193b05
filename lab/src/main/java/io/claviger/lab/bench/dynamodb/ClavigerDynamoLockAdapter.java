package io.claviger.lab.bench.dynamodb;

import io.claviger.Lease;
import io.claviger.LockClient;

/** Locks of Claviger on a DynamoDB table. */
final class ClavigerDynamoLockAdapter implements DynamoLockAdapter {
    private final DynamoCapacityMeter meter = new DynamoCapacityMeter();
    private final LockClient client;

    ClavigerDynamoLockAdapter(TableUnderTest table) {
        this.client = table.config(meter).connect();
    }

    @Override
    public HeldLock acquire(String name) throws InterruptedException {
        Lease lease = client.lock(name).acquire();
        return lease::release;
    }

    @Override
    public DynamoCapacityMeter meter() {
        return meter;
    }

    @Override
    public void close() {
        client.close();
    }
}
