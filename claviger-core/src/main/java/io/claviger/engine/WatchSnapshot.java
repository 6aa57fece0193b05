package io.claviger.engine;

import java.util.List;

/** A snapshot that can serve further watches of the same names, until one of these changes. Confined like its engine. */
public final class WatchSnapshot {
    /** The remaining time of a record may be outdated by 1 s, or by a hundredth of that time if this is more. */
    private static final long TOLERATED_NANOS = 1_000_000_000L;

    private static final long TOLERATED_PART = 100;

    private final ChangeLog log;
    private final Selection selection;
    private final List<Change> entries;
    private final long madeNanos;
    private final long maxAgeNanos;
    private long position;

    WatchSnapshot(ChangeLog log, Selection selection, List<Change> entries) {
        this.log = log;
        this.selection = selection;
        this.entries = entries;
        this.position = log.state().lastIndex;
        this.madeNanos = log.state().shownNanos;
        long shortestNanos = entries.stream()
                .mapToLong(
                        entry -> entry instanceof Change.Put put ? put.record().leftNanos() : Long.MAX_VALUE)
                .min()
                .orElse(Long.MAX_VALUE);
        this.maxAgeNanos = Math.max(TOLERATED_NANOS, shortestNanos / TOLERATED_PART);
    }

    /** Moves this snapshot to the newest command. Returns false if it is outdated there, or if the cursor belongs to another engine. */
    public boolean catchUp(ChangeCursor reader) {
        ChangeRing ring = log.topicOf(selection).ring();
        if (reader.log != log
                || log.state().shownNanos - madeNanos > maxAgeNanos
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
