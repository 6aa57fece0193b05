package io.claviger.lab.crash;

import io.claviger.Holder;
import io.claviger.LockChange;
import io.claviger.LockClient;
import io.claviger.Watch;
import io.claviger.backend.UserCallbacks;
import io.claviger.client.RemoteConfig;
import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.PutOptions;
import io.claviger.kv.RecordChange;
import io.claviger.kv.Value;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Predicate;

/**
 * Watches records and locks through all faults. The events must be in order, and must lead to the state that queries
 * return. A counter shows each missing or repeated change (S13, W2, W3).
 */
final class WatchConsistencyChecker implements AutoCloseable {
    private static final String PREFIX = "watched/";
    private static final String COUNTER = PREFIX + "counter";
    private static final int KEYS = 4;

    private final CrashWorkload load;
    private final LockClient client;
    private final List<Watch> watches;

    /** The versions of the records, and the names of the grants by their tokens, as the events give them. Guarded by this. */
    private final Map<String, Long> versions = new HashMap<>();

    private final Map<Long, String> grants = new HashMap<>();
    private long counter;
    private long newestVersion;
    private long newestToken;
    private long changes;
    private long snapshots;
    private volatile boolean comparing;

    /** Starts the watches on a client of their own, and adds a writer to the load. */
    WatchConsistencyChecker(String uri, CrashWorkload load) {
        this.load = load;
        client = RemoteConfig.parse(uri).toBuilder().lazy(true).build().connect();
        watches = List.of(
                client.keyValues().watchPrefix(PREFIX, this::recordChanged), client.watchPrefix("", this::lockChanged));
        for (Watch watch : watches) {
            var unused = watch.ended().exceptionally(failure -> {
                load.violation("W3: a watch has ended: " + failure);
                return null;
            });
        }
        load.start("writer of watched records", this::write);
    }

    private void write(Random random) {
        if (comparing) {
            return;
        }
        KeyValueStore store = load.client().keyValues();
        Optional<Entry> seen = store.get(COUNTER);
        store.atomicPut(
                COUNTER,
                Value.text(
                        Long.toString(seen.map(WatchConsistencyChecker::number).orElse(0L) + 1)),
                seen.map(Entry::version).orElse(KeyValueStore.ABSENT));
        String key = PREFIX + random.nextInt(KEYS);
        switch (random.nextInt(3)) {
            case 0 -> store.delete(key);
            case 1 -> store.put(key, Value.text("stays"));
            default ->
                store.put(
                        key, Value.text("expires"), PutOptions.timeToLive(Duration.ofMillis(1 + random.nextInt(200))));
        }
    }

    private static long number(Entry entry) {
        return Long.parseLong(entry.value().asText());
    }

    private synchronized void recordChanged(RecordChange change) {
        if (change instanceof RecordChange.Snapshot all) {
            snapshots++;
            versions.clear();
            all.entries().forEach(entry -> versions.put(entry.key(), entry.version()));
            long now = all.entries().stream()
                    .filter(entry -> entry.key().equals(COUNTER))
                    .mapToLong(WatchConsistencyChecker::number)
                    .sum();
            if (now < counter) {
                load.violation("W2: a snapshot has the counter " + now + " after " + counter);
            }
            counter = now;
        } else if (change instanceof RecordChange.Put put) {
            Entry entry = put.entry();
            expect(
                    entry.version() > newestVersion && (!entry.key().equals(COUNTER) || number(entry) == ++counter),
                    change);
            newestVersion = entry.version();
            versions.put(entry.key(), newestVersion);
        } else if (change instanceof RecordChange.Removed removed) {
            expect(versions.remove(removed.key()) != null, change);
        }
    }

    private synchronized void lockChanged(LockChange change) {
        if (change instanceof LockChange.Snapshot all) {
            snapshots++;
            grants.clear();
            grants.putAll(byToken(all.holders()));
        } else if (change instanceof LockChange.Granted granted) {
            long token = granted.holder().token().value();
            expect(grants.put(token, granted.name()) == null && token > newestToken, change);
            newestToken = token;
        } else if (change instanceof LockChange.Ended ended) {
            expect(ended.name().equals(grants.remove(ended.holder().token().value())), change);
        }
    }

    private static Map<Long, String> byToken(Map<String, List<Holder>> locks) {
        Map<Long, String> names = new HashMap<>();
        locks.forEach((name, holders) ->
                holders.forEach(holder -> names.put(holder.token().value(), name)));
        return names;
    }

    private void expect(boolean follows, Object change) {
        changes++;
        if (!follows) {
            load.violation("S13: " + change + " does not follow from the watcher's earlier events");
        }
    }

    /** Waits until the events have led to the records, and to the holders of the locks whose names are not in use by the load. */
    void check(Retrier retrier, Predicate<String> quietLocks) throws IOException, InterruptedException {
        comparing = true;
        retrier.run("the watchers to reach the state (S13)", () -> {
            Map<String, Long> stored = new HashMap<>();
            client.keyValues().entries(PREFIX).forEach(entry -> stored.put(entry.key(), entry.version()));
            compare(
                    stored,
                    byToken(UserCallbacks.join(client.backend().holdersByPrefix("", Integer.MAX_VALUE))),
                    quietLocks);
        });
        comparing = false;
    }

    private synchronized void compare(Map<String, Long> stored, Map<Long, String> held, Predicate<String> quietLocks)
            throws IOException {
        Map<Long, String> watched = new HashMap<>(grants);
        watched.values().removeIf(quietLocks.negate());
        held.values().removeIf(quietLocks.negate());
        if (!stored.equals(versions) || !held.equals(watched)) {
            throw new IOException("they have " + versions + watched + " instead of " + stored + held);
        }
    }

    @Override
    public void close() {
        watches.forEach(Watch::close);
        client.close();
        synchronized (this) {
            System.out.println("the watchers got " + changes + " changes and " + snapshots + " snapshots");
        }
    }
}
