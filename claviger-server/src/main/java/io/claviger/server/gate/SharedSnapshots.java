package io.claviger.server.gate;

import io.claviger.engine.ChangeCursor;
import io.claviger.engine.WatchSelection;
import io.claviger.engine.WatchSnapshot;
import java.lang.ref.WeakReference;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The newest snapshots, so that watches that start together cost one. They are held weakly, so they need no part of the memory
 * plan: a snapshot lasts while it is being sent, and then until the next garbage collection.
 */
final class SharedSnapshots {
    private static final int MAX_SNAPSHOTS = 16;

    private final Map<Subject, WeakReference<WatchSnapshot>> newest = new LinkedHashMap<>();

    /**
     * Watches with the same subject get the same snapshot.
     *
     * @param roles the digest of the roles that hide some of the names; 0 if none is hidden
     */
    record Subject(WatchSelection selection, long roles) {}

    /** Returns a snapshot that is still right for a cursor. */
    Optional<WatchSnapshot> find(Subject subject, ChangeCursor reader) {
        Optional<WatchSnapshot> found = Optional.ofNullable(newest.get(subject))
                .map(WeakReference::get)
                .filter(snapshot -> snapshot.catchUp(reader));
        if (found.isEmpty()) {
            newest.remove(subject);
        }
        return found;
    }

    void add(Subject subject, WatchSnapshot snapshot) {
        newest.put(subject, new WeakReference<>(snapshot));
        if (newest.size() > MAX_SNAPSHOTS) {
            newest.remove(newest.keySet().iterator().next());
        }
    }

    void clear() {
        newest.clear();
    }
}
