package io.claviger.engine;

import java.util.List;

/** A snapshot that can serve further watches of the same names, until one of these changes. Confined like its engine. */
public final class WatchSnapshot {
    /** How outdated the remaining time of a record may be. */
    private static final long MAX_AGE_NANOS = 1_000_000_000L;

    private final ChangeLog log;
    private final Selection selection;
    private final List<Change> entries;
    private final long madeNanos;
    private final boolean ages;
    private long position;

    WatchSnapshot(ChangeLog log, Selection selection, List<Change> entries) {
        this.log = log;
        this.selection = selection;
        this.entries = entries;
        this.position = log.state().lastIndex;
        this.madeNanos = log.state().shownNanos;
        this.ages = entries.stream()
                .anyMatch(
                        entry -> entry instanceof Change.Put put && put.record().leftNanos() != Long.MAX_VALUE);
    }

    /** Moves this snapshot to the newest command. Returns false if it is outdated there. */
    public boolean catchUp() {
        ChangeRing ring = log.topicOf(selection).ring();
        if ((ages && log.state().shownNanos - madeNanos > MAX_AGE_NANOS)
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
