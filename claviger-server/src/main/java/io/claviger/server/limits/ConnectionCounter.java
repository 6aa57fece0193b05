package io.claviger.server.limits;

import java.util.HashMap;
import java.util.Map;

/** Counts connections and their memory by a key, and forgets a key with its last connection. Not thread-safe. */
final class ConnectionCounter<K> {
    private static final Usage NONE = new Usage(0, 0);

    private final Map<K, Usage> usages = new HashMap<>();

    record Usage(int count, long bytes) {}

    Usage of(K key) {
        return usages.getOrDefault(key, NONE);
    }

    /** Adds (1) or removes (-1) a connection. */
    void add(K key, int delta, long bytes) {
        Usage before = of(key);
        if (before.count + delta == 0) {
            usages.remove(key);
        } else {
            usages.put(key, new Usage(before.count + delta, before.bytes + delta * bytes));
        }
    }
}
