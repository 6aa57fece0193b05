package io.claviger.server.requests;

import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Remembers the requests that clients have deleted in the last minute, so that a late copy of a request takes no lock.
 * If there are too many, the owner that has the most loses its oldest (A6). Not thread-safe.
 */
final class DeletedRequestCache {
    static final long RETENTION_NANOS = 60_000_000_000L;

    /** The approximate size of an entry. */
    private static final int ENTRY_BYTES = 100;

    private static final int MAX_ENTRIES = 1_000_000;

    private final Map<String, Map<Long, Deletion>> byOwner = new HashMap<>();
    private final LongSupplier nanoTime;
    private final long maxEntries;
    private long count;

    private record Deletion(long nanos, boolean existed) {}

    DeletedRequestCache(LongSupplier nanoTime, long limitBytes) {
        this.nanoTime = nanoTime;
        this.maxEntries = Math.min(MAX_ENTRIES, limitBytes / ENTRY_BYTES);
    }

    /** @param existed whether the deletion found a grant or a waiter */
    void add(LockRequestKeys keys, boolean existed) {
        Map<Long, Deletion> deletions = of(keys);
        Deletion earlier = deletions.remove(keys.holding());
        deletions.put(
                keys.holding(), new Deletion(nanoTime.getAsLong(), existed || (earlier != null && earlier.existed())));
        count += earlier == null ? 1 : 0;
        evict(deletions, Long.MAX_VALUE);
        if (count > maxEntries) {
            byOwner.values().forEach(each -> evict(each, Long.MAX_VALUE));
            evict(Collections.max(byOwner.values(), Comparator.comparingInt(Map::size)), maxEntries);
        }
    }

    /** Evicts the expired entries of an owner, and further ones until all owners have no more than a limit. */
    private void evict(Map<Long, Deletion> deletions, long limit) {
        Iterator<Deletion> oldest = deletions.values().iterator();
        while (oldest.hasNext() && (isExpired(oldest.next()) || count > limit)) {
            oldest.remove();
            count--;
        }
    }

    private Map<Long, Deletion> of(LockRequestKeys keys) {
        return byOwner.computeIfAbsent(keys.owner(), owner -> new LinkedHashMap<>());
    }

    boolean contains(LockRequestKeys keys) {
        Deletion found = of(keys).get(keys.holding());
        return found != null && !isExpired(found);
    }

    /** Returns the outcome of a call whose request does not exist. */
    ApiCallOutcome outcomeIfMissing(LockRequestKeys keys) {
        Deletion found = of(keys).get(keys.holding());
        return found != null && !isExpired(found) && found.existed()
                ? ApiCallOutcome.Status.RELEASED
                : ApiCallOutcome.Status.LOST;
    }

    private boolean isExpired(Deletion entry) {
        return nanoTime.getAsLong() - entry.nanos() >= RETENTION_NANOS;
    }
}
