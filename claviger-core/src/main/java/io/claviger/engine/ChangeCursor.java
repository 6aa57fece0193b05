package io.claviger.engine;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The position of a watch in a {@link ChangeLog}. It has no queue, so a slow watcher takes no more memory than a quick one (W4).
 * While it has read all its changes, it moves with the engine, so changes of other names never cause a gap.
 */
public final class ChangeCursor {
    static final long NO_POSITION = -1;

    /** The limit of a batch of changes, and what each counts beside its texts and its value. */
    private static final int MAX_BATCH_BYTES = 1024 * 1024;

    private static final int CHANGE_BYTES = 32;

    final long number;
    final WatchSelection selection;
    final ChangeLog log;
    private final Runnable wakeUp;
    private long position;
    private boolean waits;
    private @Nullable SnapshotPresorter presorter;

    ChangeCursor(ChangeLog log, long number, WatchSelection selection, long position, Runnable wakeUp) {
        this.log = log;
        this.number = number;
        this.selection = selection;
        this.position = position;
        this.wakeUp = wakeUp;
    }

    /** Returns false after {@link LockMachine#closeCursors}. The cursor must not be read then. */
    public boolean isServed() {
        return log.serves(this);
    }

    /** Stops waiting, and forgets the position. The log then has no reference to this cursor, and a further read returns a snapshot. */
    public void reset() {
        if (waits && isServed()) {
            log.topicOf(selection).waiting().remove(this);
        }
        waits = false;
        position = NO_POSITION;
        presorter = null;
    }

    /**
     * Returns the next changes, which may be none, or a snapshot if some are no longer kept.
     *
     * @param visible selects the names that the watcher may see
     * @return empty if a snapshot is needed, and exceeds {@link WatchSnapshotLimiter}
     */
    public Optional<ChangeBatch> read(KeyFilter<String> visible) {
        Optional<ChangeBatch> batch =
                changes(visible).or(() -> snapshot(visible).map(WatchSnapshot::batch));
        batch.ifPresentOrElse(this::advance, this::reset);
        return batch;
    }

    /** Returns the next changes without moving this cursor. They may be none. Empty if a snapshot is needed. */
    public Optional<ChangeBatch> changes(Predicate<String> visible) {
        return waits
                ? Optional.of(new ChangeBatch(log.state().lastIndex, false, List.of()))
                : fromRing(name -> selection.contains(name) && visible.test(name));
    }

    /** Moves this cursor behind a batch that was made for it since the newest command. */
    public void advance(ChangeBatch batch) {
        position = batch.position();
        presorter = null;
        if (!waits && position == log.state().lastIndex) {
            waits = true;
            log.topicOf(selection).waiting().add(this);
        }
    }

    /** Returns how many commands the next read has to search at most. */
    public long commandsBehind() {
        return waits ? 0 : log.state().lastIndex - position;
    }

    void changed() {
        waits = false;
        position = log.state().lastIndex - 1;
        wakeUp.run();
    }

    /** Returns the changes of as many whole commands as fit; empty if some are missing, or if the first command has too many. */
    private Optional<ChangeBatch> fromRing(Predicate<String> names) {
        ChangeRingBuffer ring = log.topicOf(selection).ring();
        if (!ring.isCompleteAfter(position)) {
            return Optional.empty();
        }
        List<ChangeRingBuffer.ChangeSlot> slots = ring.after(position, names);
        List<WatchedChange> changes = new ArrayList<>();
        long bytes = 0;
        int whole = 0;
        for (ChangeRingBuffer.ChangeSlot slot : slots) {
            if (slot.index != slots.get(whole).index) {
                whole = changes.size();
            }
            bytes += CHANGE_BYTES + slot.change.textLength() + slot.change.valueLength();
            if (bytes > MAX_BATCH_BYTES) {
                return whole == 0
                        ? Optional.empty()
                        : Optional.of(new ChangeBatch(slots.get(whole - 1).index, false, changes.subList(0, whole)));
            }
            changes.add(withTimeLeft(slot));
        }
        return Optional.of(new ChangeBatch(log.state().lastIndex, false, changes));
    }

    private WatchedChange withTimeLeft(ChangeRingBuffer.ChangeSlot slot) {
        if (slot.change instanceof WatchedChange.Put put && put.record().leftNanos() != Long.MAX_VALUE) {
            RecordView then = put.record();
            long left = Math.max(0, then.leftNanos() - (log.state().queryNanos - slot.nanos));
            return new WatchedChange.Put(new RecordView(then.key(), then.value(), then.version(), left));
        }
        return slot.change;
    }

    /**
     * Makes a short step to sort the locks that the snapshot of a prefix will read. Returns true if it can be made quickly now.
     * Commands may be applied between the steps.
     */
    public boolean prepareSnapshot(KeyFilter<String> visible) {
        if (presorter == null) {
            presorter = new SnapshotPresorter(
                    IncrementalScan.ofNames(log.state().sortedLocks, selection.name(), "", visible));
        }
        boolean isReady = presorter.advance();
        if (isReady) {
            presorter = null;
        }
        return isReady;
    }

    /** Reads the names of a snapshot only to get them sorted, and keeps nothing. */
    private static final class SnapshotPresorter {
        private final IncrementalScan<String, LockState> scan;
        private int names;

        SnapshotPresorter(IncrementalScan<String, LockState> scan) {
            this.scan = scan;
        }

        boolean advance() {
            return scan.advance(lock -> ++names <= WatchSnapshotLimiter.MAX_ENTRIES);
        }
    }

    /** Makes a snapshot without moving this cursor; empty if it exceeds {@link WatchSnapshotLimiter}. */
    public Optional<WatchSnapshot> snapshot(KeyFilter<String> visible) {
        WatchSnapshotLimiter size = new WatchSnapshotLimiter();
        List<WatchedChange> entries = new ArrayList<>();
        Predicate<WatchedChange> add = entry -> {
            size.add(entry.textLength() + entry.valueLength());
            return size.fits() && entries.add(entry);
        };
        MachineState state = log.state();
        if (selection.watchesLocks()) {
            visitSelected(state.sortedLocks, visible, lock -> visitHolders(lock, add));
        } else {
            EngineStateQueries queries = new EngineStateQueries(state);
            visitSelected(state.records, visible, record -> add.test(new WatchedChange.Put(queries.view(record))));
        }
        return size.fits() ? Optional.of(new WatchSnapshot(log, selection, entries)) : Optional.empty();
    }

    private <E> void visitSelected(SortedIndex<String, E> all, KeyFilter<String> visible, Predicate<E> visitor) {
        if (selection.isPrefix()) {
            IncrementalScan.ofNames(all, selection.name(), "", visible).finish(visitor);
            return;
        }
        E only = all.find(selection.name());
        if (only != null && visible.test(selection.name())) {
            var unused = visitor.test(only);
        }
    }

    /** Returns false if the visitor has stopped. */
    private boolean visitHolders(LockState lock, Predicate<WatchedChange> visitor) {
        for (Claim holder = lock.holders; holder != null; ) {
            if (!visitor.test(log.listed(holder))) {
                return false;
            }
            holder = holder.lockNext == lock.holders ? null : holder.lockNext;
        }
        return true;
    }
}
