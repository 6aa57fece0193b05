package io.claviger.examples;

import io.claviger.LockClient;
import io.claviger.Watch;
import io.claviger.kv.Entry;
import io.claviger.kv.RecordChange;
import io.claviger.kv.Value;
import java.util.List;
import java.util.Map;

/** The example of {@code docs/records.md}. */
final class WatchExamples {
    private WatchExamples() {}

    /** Keeps a thread-safe map equal to the records under {@code config/}. */
    @SuppressWarnings("FutureReturnValueIgnored")
    static Watch followSettings(LockClient client, Map<String, Value> settings, Runnable shutDown) {
        Watch watch = client.keyValues().watchPrefix("config/", change -> {
            if (change instanceof RecordChange.Snapshot all) {
                all.entries().forEach(entry -> settings.put(entry.key(), entry.value()));
                List<String> keys = all.entries().stream().map(Entry::key).toList();
                settings.keySet().retainAll(keys);
            } else if (change instanceof RecordChange.Put put) {
                settings.put(put.entry().key(), put.entry().value());
            } else if (change instanceof RecordChange.Removed gone) {
                settings.remove(gone.key());
            }
        });
        watch.ended().exceptionally(failure -> {
            shutDown.run();
            return null;
        });
        return watch;
    }
}
