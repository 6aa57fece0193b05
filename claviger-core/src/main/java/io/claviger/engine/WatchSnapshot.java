package io.claviger.engine;

import java.util.List;

/**
 * A snapshot that can serve further watches of the same names, until one of these changes. Confined to the engine's
 * thread.
 */
public final class WatchSnapshot {
    /** The remaining time of a record may be outdated by 1 s, or by a hundredth of that time if this is more. */
    private static final long TOLERATED_NANOS = 1_000_000_000L;

    private static final long TOLERANCE_DIVISOR = 100;

    private final ChangeLog log;
    private final WatchSelection selection;
    private final List<WatchedChange> entries;
    private final long madeNanos;
    private final long maxAgeNanos;
    private long position;

    WatchSnapshot(ChangeLog log, WatchSelection selection, List<WatchedChange> entries) {
        this.log = log;
        this.selection = selection;
        this.entries = entries;
        this.position = log.state().lastIndex;
        this.madeNanos = log.state().queryNanos;
        long minLeftNanos = entries.stream()
                .mapToLong(entry ->
                        entry instanceof WatchedChange.Put put ? put.record().leftNanos() : Long.MAX_VALUE)
                .min()
                .orElse(Long.MAX_VALUE);
        this.maxAgeNanos = Math.max(TOLERATED_NANOS, minLeftNanos / TOLERANCE_DIVISOR);
    }

    /** Moves this snapshot to the newest command. Returns false if it is outdated there, or if the cursor belongs to another engine. */
    public boolean catchUp(ChangeCursor reader) {
        ChangeRingBuffer ring = log.topicOf(selection).ring();
        if (reader.log != log
                || log.state().queryNanos - madeNanos > maxAgeNanos
                || !ring.isCompleteAfter(position)
                || !ring.after(position, selection::contains).isEmpty()) {
            return false;
        }
        position = log.state().lastIndex;
        return true;
    }

    /** Returns the entries with their position. All results share one list. */
    public ChangeBatch batch() {
        return new ChangeBatch(position, true, entries);
    }
}
