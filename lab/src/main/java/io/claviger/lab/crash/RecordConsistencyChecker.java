package io.claviger.lab.crash;

import io.claviger.IndeterminateException;
import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.Value;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Checks records that several workers read and write. Each response is compared with the writes that were confirmed
 * before. Thread-safe.
 */
final class RecordConsistencyChecker {
    private static final int RECORDS = 3;

    private final String prefix;
    private final String counter;
    private final Consumer<String> violations;
    private final AtomicLong writes;
    private final Map<String, Long> newestVersions = new ConcurrentHashMap<>();
    private final AtomicLong counted = new AtomicLong();
    private final AtomicLong perhapsCounted = new AtomicLong();
    private volatile boolean mayLoseWrites;

    /**
     * @param prefix the start of the keys
     * @param writes counts the confirmed writes
     */
    RecordConsistencyChecker(String prefix, Consumer<String> violations, AtomicLong writes) {
        this.prefix = prefix;
        this.violations = violations;
        this.writes = writes;
        counter = prefix + "counter";
    }

    /** Makes one random request. */
    void use(KeyValueStore store, Random random) {
        String key = prefix + "record-" + random.nextInt(RECORDS);
        switch (random.nextInt(3)) {
            case 0 -> {
                long before = newestVersion(key);
                long version =
                        store.put(key, Value.text("v" + random.nextInt())).version();
                acknowledged(key, version);
                if (version <= before) {
                    violations.accept("K1: a write of '" + key + "' has version " + version + " after " + before);
                }
            }
            case 1 -> read(store, key);
            default -> count(store);
        }
    }

    /** Adds 1 to the counter with a conditional write. */
    private void count(KeyValueStore store) {
        long atLeast = counted.get();
        Optional<Entry> seen = read(store, counter);
        long value = seen.map(entry -> Long.parseLong(entry.value().asText())).orElse(0L);
        if (value < atLeast && !mayLoseWrites) {
            violations.accept("S12: the counter is " + value + " after " + atLeast + " confirmed additions");
        }
        try {
            long expected = seen.map(Entry::version).orElse(KeyValueStore.ABSENT);
            store.atomicPut(counter, Value.text(Long.toString(value + 1)), expected)
                    .ifPresent(written -> {
                        counted.incrementAndGet();
                        acknowledged(counter, written.version());
                    });
        } catch (IndeterminateException unknown) {
            perhapsCounted.incrementAndGet();
        }
    }

    private Optional<Entry> read(KeyValueStore store, String key) {
        long before = newestVersion(key);
        Optional<Entry> entry = store.get(key);
        long version = entry.map(Entry::version).orElse(0L);
        if (version < before && !mayLoseWrites) {
            violations.accept("S12: '" + key + "' has version " + version + ", but " + before + " was confirmed");
        }
        return entry;
    }

    private long newestVersion(String key) {
        return newestVersions.getOrDefault(key, 0L);
    }

    private void acknowledged(String key, long version) {
        writes.incrementAndGet();
        newestVersions.merge(key, version, Math::max);
    }

    /** Accepts from now on that confirmed writes are missing. New versions must still be greater than theirs. */
    void expectLosses() {
        mayLoseWrites = true;
    }

    /** Reads all records that have a confirmed write, and checks their versions. */
    void checkVersions(KeyValueStore store) {
        newestVersions.keySet().forEach(key -> read(store, key));
    }

    /** Checks that each addition has counted once. The workers must have ended. */
    void checkCounter(KeyValueStore store) {
        long max = counted.get() + perhapsCounted.get();
        long value = read(store, counter)
                .map(entry -> Long.parseLong(entry.value().asText()))
                .orElse(0L);
        if ((value < counted.get() && !mayLoseWrites) || value > max) {
            violations.accept("K4: the counter is " + value + " after " + counted + " to " + max + " additions");
        }
    }
}
