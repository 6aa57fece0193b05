package io.claviger.server.requests;

import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * The requests that clients have deleted in the last minute, so that a late copy of a request takes no lock. If there
 * are too many, the owner that has the most loses its oldest (A6). Not thread-safe.
 */
final class EndedRequests {
    static final long KEPT_NANOS = 60_000_000_000L;

    /** The approximate size of an entry. */
    private static final int ENTRY_BYTES = 100;

    private static final int MAX_ENTRIES = 1_000_000;

    private final Map<String, Map<Long, Ended>> byOwner = new HashMap<>();
    private final LongSupplier nanoTime;
    private final long most;
    private long count;

    private record Ended(long nanos, boolean existed) {}

    EndedRequests(LongSupplier nanoTime, long limitBytes) {
        this.nanoTime = nanoTime;
        this.most = Math.min(MAX_ENTRIES, limitBytes / ENTRY_BYTES);
    }

    /** @param existed whether the deletion found a grant or a waiter */
    void add(RequestKeys keys, boolean existed) {
        Map<Long, Ended> ended = of(keys);
        Ended earlier = ended.remove(keys.holding());
        ended.put(keys.holding(), new Ended(nanoTime.getAsLong(), existed || (earlier != null && earlier.existed())));
        count += earlier == null ? 1 : 0;
        forget(ended, Long.MAX_VALUE);
        if (count > most) {
            byOwner.values().forEach(each -> forget(each, Long.MAX_VALUE));
            forget(Collections.max(byOwner.values(), Comparator.comparingInt(Map::size)), most);
        }
    }

    /** Forgets the old entries of an owner, and further ones until all owners have no more than a limit. */
    private void forget(Map<Long, Ended> ended, long limit) {
        Iterator<Ended> oldest = ended.values().iterator();
        while (oldest.hasNext() && (isOld(oldest.next()) || count > limit)) {
            oldest.remove();
            count--;
        }
    }

    private Map<Long, Ended> of(RequestKeys keys) {
        return byOwner.computeIfAbsent(keys.owner(), owner -> new LinkedHashMap<>());
    }

    boolean contains(RequestKeys keys) {
        Ended found = of(keys).get(keys.holding());
        return found != null && !isOld(found);
    }

    /** Returns the outcome of a call that finds nothing of a request. */
    Outcome whyGone(RequestKeys keys) {
        Ended found = of(keys).get(keys.holding());
        return found != null && !isOld(found) && found.existed() ? Outcome.Plain.RELEASED : Outcome.Plain.LOST;
    }

    private boolean isOld(Ended entry) {
        return nanoTime.getAsLong() - entry.nanos() >= KEPT_NANOS;
    }
}
