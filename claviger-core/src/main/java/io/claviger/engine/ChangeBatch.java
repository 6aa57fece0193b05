package io.claviger.engine;

import java.util.List;

/**
 * A snapshot, or the changes of whole commands in their order.
 *
 * @param position the index of the command up to which the watcher is informed afterwards
 */
public record ChangeBatch(long position, boolean isSnapshot, List<Change> changes) {
    /** Returns whether this only advances the position. */
    public boolean isEmpty() {
        return !isSnapshot && changes.isEmpty();
    }
}
