package io.claviger.lab.bench.dynamodb;

import java.util.Arrays;

/** Locks on a DynamoDB table, from Claviger or from another lock client. Thread-safe. */
interface DynamoLockAdapter extends AutoCloseable {
    /** Blocks until the lock is acquired. */
    HeldLock acquire(String name) throws InterruptedException;

    DynamoCapacityMeter meter();

    @Override
    void close();

    /** A held lock. */
    interface HeldLock {
        void release();
    }

    /** The lock client and the table layout to measure. */
    enum LockClientKind {
        NATIVE("native", 2),
        LYNK("lynk", 3),
        LYNK_TOKEN_OFF("lynk-token-off", 2),
        DYNALOCK("dynalock", 3),
        DYNALOCK_TOKEN_OFF("dynalock-token-off", 2),
        AWSLABS("awslabs", 3);

        final String word;

        /** The number of requests for acquiring and releasing a lock without contention. */
        final int requestsPerCycle;

        LockClientKind(String word, int requestsPerCycle) {
            this.word = word;
            this.requestsPerCycle = requestsPerCycle;
        }

        static LockClientKind of(String word) {
            return Arrays.stream(values())
                    .filter(kind -> kind.word.equals(word))
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException("as is one of "
                            + Arrays.stream(values()).map(kind -> kind.word).toList() + ", not '" + word + "'"));
        }
    }
}
