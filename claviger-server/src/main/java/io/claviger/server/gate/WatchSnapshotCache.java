package io.claviger.server.gate;

import io.claviger.engine.ChangeCursor;
import io.claviger.engine.WatchSelection;
import io.claviger.engine.WatchSnapshot;
import java.lang.ref.WeakReference;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Caches the newest snapshots, so that watches that start together share one. They are held weakly, so they need no
 * part of the memory plan: a snapshot lasts while it is being sent, and then until the next garbage collection.
 */
final class WatchSnapshotCache {
    private static final int MAX_SNAPSHOTS = 16;

    private final Map<SnapshotKey, WeakReference<WatchSnapshot>> newest = new LinkedHashMap<>();

    /**
     * Watches with the same key get the same snapshot.
     *
     * @param roles the digest of the roles that hide some of the names; 0 if none is hidden
     */
    record SnapshotKey(WatchSelection selection, long roles) {}

    /** Returns a snapshot that is still valid for a cursor. */
    Optional<WatchSnapshot> find(SnapshotKey key, ChangeCursor reader) {
        Optional<WatchSnapshot> found = Optional.ofNullable(newest.get(key))
                .map(WeakReference::get)
                .filter(snapshot -> snapshot.catchUp(reader));
        if (found.isEmpty()) {
            newest.remove(key);
        }
        return found;
    }

    void add(SnapshotKey key, WatchSnapshot snapshot) {
        newest.put(key, new WeakReference<>(snapshot));
        if (newest.size() > MAX_SNAPSHOTS) {
            newest.remove(newest.keySet().iterator().next());
        }
    }

    void clear() {
        newest.clear();
    }
}
