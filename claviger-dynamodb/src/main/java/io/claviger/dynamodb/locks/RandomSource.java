package io.claviger.dynamodb.locks;

import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;

/** The source of a client's random values. Tests replace it to make a run repeatable. Thread-safe. */
public interface RandomSource {
    RandomSource REAL = new RandomSource() {
        @Override
        public String version() {
            return UUID.randomUUID().toString();
        }

        @Override
        public double fraction() {
            return ThreadLocalRandom.current().nextDouble();
        }
    };

    /** Returns a new unique version: 36 characters in the form of a UUID. */
    String version();

    /** Returns a number from 0 (inclusive) to 1 (exclusive). */
    double fraction();

    /** Returns a time that is up to a quarter shorter or longer, so that clients do not send their requests in step. */
    default long withJitter(long nanos) {
        return (long) (nanos * (0.75 + fraction() / 2));
    }
}
