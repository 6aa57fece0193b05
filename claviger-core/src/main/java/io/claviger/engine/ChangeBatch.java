package io.claviger.engine;

import java.util.List;

/**
 * A snapshot, or the changes of whole commands in their order.
 *
 * @param position the index of the command up to which the watcher is informed afterwards
 */
public record ChangeBatch(long position, boolean isSnapshot, List<WatchedChange> changes) {
    /** The memory of a change without its texts and its value. */
    private static final int CHANGE_BYTES = 64;

    /** Returns the approximate memory of a change. */
    public static long bytesOf(WatchedChange change) {
        return (long) CHANGE_BYTES + change.textLength() + change.valueLength();
    }

    /** Returns the approximate memory of all changes. */
    public long bytes() {
        return changes.stream().mapToLong(ChangeBatch::bytesOf).sum();
    }

    /** Returns whether this only advances the position. */
    public boolean isEmpty() {
        return !isSnapshot && changes.isEmpty();
    }
}
