package io.claviger.lab.bench.client;

import io.claviger.LockClient;
import io.claviger.kv.RecordChange;
import io.claviger.kv.Value;

/** One connection to a service with watches. */
interface WatchServiceAdapter {
    void put(String key);

    /** Calls {@code begun} once when the watch is in place, and {@code changed} for each later write. */
    void watch(String key, Runnable begun, Runnable changed);

    /** Claviger's Java client, with its default executor for the listeners. */
    record ClavigerWatchAdapter(LockClient client) implements WatchServiceAdapter {
        @Override
        public void put(String key) {
            client.keyValues().put(key, Value.text(key));
        }

        @Override
        public void watch(String key, Runnable begun, Runnable changed) {
            client.keyValues().watch(key, change -> (change instanceof RecordChange.Snapshot ? begun : changed).run());
        }
    }
}
