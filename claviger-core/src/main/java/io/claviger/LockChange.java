package io.claviger;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** An event of a {@link Watch} of locks. Waiters and renewals do not count as changes. Immutable. */
public sealed interface LockChange {
    /**
     * All holders of the watched locks. It replaces the state from all earlier events.
     *
     * @param holders the holders of each lock that has some, in the order of the names, and the oldest grant first
     */
    record Snapshot(Map<String, List<Holder>> holders) implements LockChange {
        /** Creates a snapshot with a copy of the locks that have holders. */
        public Snapshot {
            Map<String, List<Holder>> copy = new TreeMap<>(holders);
            copy.values().removeIf(List::isEmpty);
            copy.replaceAll((name, grants) -> List.copyOf(grants));
            holders = Collections.unmodifiableMap(copy);
        }

        /** Returns the holders of one lock; empty if it is free. */
        public List<Holder> holders(String name) {
            return holders.getOrDefault(name, List.of());
        }
    }

    /**
     * A lock has a new holder.
     *
     * @param name the name of the lock
     * @param holder the new holder
     */
    record Granted(String name, Holder holder) implements LockChange {}

    /**
     * A grant has left {@link LockClient#holders}. A hand-off, a revocation and a minimum hold time keep it there for a
     * while.
     *
     * @param name the name of the lock
     * @param holder the former holder. Identify it by its token, because a hand-off and a minimum hold time can clear
     *     its label and actor
     * @param cause why it has left
     * @param held the time since the grant or its hand-off, to within a second
     * @param free whether the lock became free: this was its last holder, and no other follows at once
     */
    record Ended(String name, Holder holder, Cause cause, Duration held, boolean free) implements LockChange {}

    /** The reason why a grant has ended. */
    enum Cause {
        /** A client released it. */
        RELEASED,
        /** Another client adopted it, and gets a new token. */
        HANDED_OFF,
        /** Its client was closed, or its connection ended. */
        SESSION_CLOSED,
        /** Its session was not renewed in time. */
        SESSION_EXPIRED,
        /** Its lease was not renewed in time, or no client adopted it. */
        LEASE_EXPIRED,
        /** An administrator revoked it. */
        REVOKED,
        /** Its holder had ended earlier, and now its minimum hold time has passed. */
        MINIMUM_TIME_ENDED
    }
}
