package io.claviger.server.sequencer;

import java.security.SecureRandom;
import java.util.concurrent.atomic.AtomicLong;

/** Generates the ids of sessions. All fronts of a server share one generator, so no id is used twice. Thread-safe. */
public final class SessionIdGenerator {
    private final AtomicLong counter = new AtomicLong(new SecureRandom().nextLong());

    /**
     * Returns the next id, which is never 0. Ids come from a counter, whose values are mixed by a one-to-one function.
     */
    public long next() {
        long id = mix(counter.getAndIncrement());
        return id == 0 ? mix(counter.getAndIncrement()) : id;
    }

    /** The finaliser of SplitMix64 (Steele, Lea, Flood: "Fast splittable pseudorandom number generators", 2014). */
    private static long mix(long counter) {
        long z = (counter ^ (counter >>> 30)) * 0xbf58476d1ce4e5b9L;
        z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
        return z ^ (z >>> 31);
    }
}
