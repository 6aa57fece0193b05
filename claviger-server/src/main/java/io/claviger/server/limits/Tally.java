package io.claviger.server.limits;

import java.util.HashMap;
import java.util.Map;

/** Counts connections and their memory by a key, and forgets a key with its last connection. Not thread-safe. */
final class Tally<K> {
    private static final Sum NONE = new Sum(0, 0);

    private final Map<K, Sum> sums = new HashMap<>();

    record Sum(int count, long bytes) {}

    Sum of(K key) {
        return sums.getOrDefault(key, NONE);
    }

    /** Adds (1) or removes (-1) a connection. */
    void add(K key, int times, long bytes) {
        Sum before = of(key);
        if (before.count + times == 0) {
            sums.remove(key);
        } else {
            sums.put(key, new Sum(before.count + times, before.bytes + times * bytes));
        }
    }
}
