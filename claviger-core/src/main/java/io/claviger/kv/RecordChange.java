package io.claviger.kv;

import io.claviger.Watch;
import java.util.List;

/** An event of a {@link Watch} of records. Immutable. */
public sealed interface RecordChange {
    /**
     * All watched records. It replaces the state from all earlier events.
     *
     * @param entries the records, in the order of the code points of their keys
     */
    record Snapshot(List<Entry> entries) implements RecordChange {
        /** Creates a snapshot with a copy of the list. */
        public Snapshot {
            entries = List.copyOf(entries);
        }
    }

    /**
     * A record was written.
     *
     * @param entry the new record
     */
    record Put(Entry entry) implements RecordChange {}

    /**
     * A record no longer exists.
     *
     * @param key its key
     * @param expired true if its time to live has passed, and false if a client deleted it
     */
    record Removed(String key, boolean expired) implements RecordChange {}
}
