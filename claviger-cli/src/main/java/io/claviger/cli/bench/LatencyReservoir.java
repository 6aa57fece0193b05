package io.claviger.cli.bench;

import java.util.Arrays;
import java.util.Collection;
import java.util.SplittableRandom;

/**
 * A random sample of durations. Each duration is kept with the same probability (algorithm R of Vitter, 1985). Not
 * thread-safe.
 */
final class LatencyReservoir {
    private static final int MAX_KEPT = 50_000;

    private final SplittableRandom random = new SplittableRandom();
    private long[] kept = new long[1_024];
    private long count;

    void add(long nanos) {
        if (count < MAX_KEPT) {
            if (count == kept.length) {
                kept = Arrays.copyOf(kept, (int) Math.min(MAX_KEPT, 2L * kept.length));
            }
            kept[(int) count] = nanos;
        } else {
            long position = random.nextLong(count + 1);
            if (position < MAX_KEPT) {
                kept[(int) position] = nanos;
            }
        }
        count++;
    }

    long count() {
        return count;
    }

    /** Returns all durations that several samples have kept, in ascending order. */
    static long[] sorted(Collection<LatencyReservoir> parts) {
        return parts.stream()
                .flatMapToLong(part -> Arrays.stream(part.kept, 0, (int) Math.min(part.count, MAX_KEPT)))
                .sorted()
                .toArray();
    }
}
