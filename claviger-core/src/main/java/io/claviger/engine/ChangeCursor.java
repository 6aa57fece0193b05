package io.claviger.engine;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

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
    final Selection selection;
    final ChangeLog log;
    private final Runnable wake;
    private long position;
    private boolean waits;

    ChangeCursor(ChangeLog log, long number, Selection selection, long position, Runnable wake) {
        this.log = log;
        this.number = number;
        this.selection = selection;
        this.position = position;
        this.wake = wake;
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
    }

    /**
     * Returns the next changes, which may be none, or a snapshot if some are no longer kept.
     *
     * @param visible selects the names that the watcher may see
     * @return empty if a snapshot is needed, and exceeds {@link SnapshotSize}
     */
    public Optional<ChangeBatch> read(Predicate<String> visible) {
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
        wake.run();
    }

    /** Returns the changes of as many whole commands as fit; empty if some are missing, or if the first command has too many. */
    private Optional<ChangeBatch> fromRing(Predicate<String> names) {
        ChangeRing ring = log.topicOf(selection).ring();
        if (!ring.isCompleteAfter(position)) {
            return Optional.empty();
        }
        List<ChangeRing.Slot> slots = ring.after(position, names);
        List<Change> changes = new ArrayList<>();
        long bytes = 0;
        int whole = 0;
        for (ChangeRing.Slot slot : slots) {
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

    private Change withTimeLeft(ChangeRing.Slot slot) {
        if (slot.change instanceof Change.Put put && put.record().leftNanos() != Long.MAX_VALUE) {
            RecordView then = put.record();
            long left = Math.max(0, then.leftNanos() - (log.state().shownNanos - slot.nanos));
            return new Change.Put(new RecordView(then.key(), then.value(), then.version(), left));
        }
        return slot.change;
    }

    /** Makes a snapshot without moving this cursor; empty if it exceeds {@link SnapshotSize}. For a prefix of locks, this reads all names. */
    public Optional<WatchSnapshot> snapshot(Predicate<String> visible) {
        Predicate<String> names = name -> selection.contains(name) && visible.test(name);
        SnapshotSize size = new SnapshotSize();
        List<Change> entries = new ArrayList<>();
        Consumer<Change> add = entry -> {
            size.add(entry.textLength() + entry.valueLength());
            if (size.fits()) {
                entries.add(entry);
            }
        };
        if (selection.ofLocks()) {
            forEachHolder(name -> size.fits() && names.test(name), add);
            entries.sort(Comparator.comparing(Change::name));
        } else {
            forEachRecord(names, size, add);
        }
        return size.fits() ? Optional.of(new WatchSnapshot(log, selection, entries)) : Optional.empty();
    }

    private void forEachHolder(Predicate<String> names, Consumer<Change> action) {
        Consumer<LockState> visit = lock -> {
            if (names.test(lock.name)) {
                Rings.forEach(lock.holders, claim -> claim.lockNext, claim -> action.accept(log.grantOf(claim)));
            }
        };
        if (selection.isPrefix()) {
            log.state().locks.forEach(visit);
        } else {
            Optional.ofNullable(log.state().locks.find(selection.name())).ifPresent(visit);
        }
    }

    private void forEachRecord(Predicate<String> names, SnapshotSize size, Consumer<Change> action) {
        Queries queries = new Queries(log.state());
        for (Iterator<RecordState> records = log.state().records.from(selection.name());
                records.hasNext() && size.fits(); ) {
            RecordState record = records.next();
            if (!selection.contains(record.key)) {
                return;
            }
            if (names.test(record.key)) {
                action.accept(new Change.Put(queries.view(record)));
            }
        }
    }
}
