package io.claviger.server.requests;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * The requests that clients have deleted in the last minute, so that a late copy of a request takes no lock. If there
 * are too many, the oldest are forgotten earlier. Not thread-safe.
 */
final class EndedRequests {
    static final long KEPT_NANOS = 60_000_000_000L;

    /** The approximate size of an entry. */
    private static final int ENTRY_BYTES = 100;

    private static final int PART_OF_HEAP = 16;
    private static final int MAX_ENTRIES = 1_000_000;

    private final Map<Long, Ended> ended = new LinkedHashMap<>();
    private final LongSupplier nanoTime;
    private final long most;

    private record Ended(long nanos, boolean existed) {}

    EndedRequests(LongSupplier nanoTime, long heapBytes) {
        this.nanoTime = nanoTime;
        this.most = Math.min(MAX_ENTRIES, heapBytes / PART_OF_HEAP / ENTRY_BYTES);
    }

    /** @param existed whether the deletion found a grant or a waiter */
    void add(RequestKeys keys, boolean existed) {
        Ended earlier = ended.remove(keys.holding());
        ended.put(keys.holding(), new Ended(nanoTime.getAsLong(), existed || (earlier != null && earlier.existed())));
        Iterator<Ended> oldest = ended.values().iterator();
        while (oldest.hasNext() && (isOld(oldest.next()) || ended.size() > most)) {
            oldest.remove();
        }
    }

    boolean contains(RequestKeys keys) {
        Ended found = ended.get(keys.holding());
        return found != null && !isOld(found);
    }

    /** Returns the outcome of a call that finds nothing of a request. */
    Outcome whyGone(RequestKeys keys) {
        Ended found = ended.get(keys.holding());
        return found != null && !isOld(found) && found.existed() ? Outcome.Plain.RELEASED : Outcome.Plain.LOST;
    }

    private boolean isOld(Ended entry) {
        return nanoTime.getAsLong() - entry.nanos() >= KEPT_NANOS;
    }
}
