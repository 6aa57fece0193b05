package io.claviger.testkit;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Checks the grants that concurrent clients received, without knowledge of the server's internals. Each client records
 * when it requested, received and ended each grant, on one monotonic clock. Then {@link #violations} searches for
 * results that no correct lock can produce:
 * <ul>
 * <li>S1: at some moment, clients certainly held more permits than the capacity;
 * <li>S3: two grants of a name have the same token, or a grant has a smaller token than a grant that was complete before it was requested;
 * <li>L2: a request has a smaller token than a request that was queued before it was made. Only for backends with {@link
 *     io.claviger.Capability#FIFO_QUEUE}, where tokens number the grants in the order of the queue.
 * </ul>
 *
 * <p>It never reports a correct lock: if the times allow several orders, all of them are accepted. O(n log n).
 *
 * <p>Adding is thread-safe. Call {@link #violations} after all clients have stopped.
 */
public final class HistoryChecker {
    private static final int MAX_REPORTED = 10;

    private final Queue<Grant> grants = new ConcurrentLinkedQueue<>();

    /**
     * A grant, as its client saw it. The times are nanoseconds of one clock.
     *
     * @param permits the number of permits held, of {@code capacity}
     * @param askedNanos a time before the request was made
     * @param placedNanos a time when the request was certainly queued; the same as {@code grantedNanos} if unknown
     * @param grantedNanos a time after the client received the grant
     * @param endedNanos a time before the release started, or when the validity ended; {@link Long#MAX_VALUE} = never
     */
    public record Grant(
            String name,
            int permits,
            int capacity,
            long token,
            long askedNanos,
            long placedNanos,
            long grantedNanos,
            long endedNanos) {

        /**
         * Checks the order of the times.
         *
         * @throws IllegalArgumentException if the times are not in the order asked, placed, granted
         */
        public Grant {
            if (askedNanos > placedNanos || placedNanos > grantedNanos) {
                throw new IllegalArgumentException("asked, placed, granted is the order, but these are " + askedNanos
                        + ", " + placedNanos + ", " + grantedNanos);
            }
        }
    }

    private record PermitChange(long nanos, long permits, Grant grant) {}

    /** Creates an empty history. */
    public HistoryChecker() {}

    /** Adds a grant that a client received. */
    public void add(Grant grant) {
        grants.add(grant);
    }

    /** Returns how many grants have been added. */
    public int size() {
        return grants.size();
    }

    /** Returns the violations found. Each line starts with the number of the broken rule. Empty if there are none. */
    public List<String> violations() {
        Map<String, List<Grant>> byName = new TreeMap<>();
        grants.forEach(grant ->
                byName.computeIfAbsent(grant.name(), name -> new ArrayList<>()).add(grant));
        List<String> found = new ArrayList<>();
        byName.values().forEach(history -> {
            findTooManyPermits(history, found);
            findTokensNotUnique(history, found);
            findTokensOutOfOrder(history, found);
        });
        return found;
    }

    /**
     * Throws if there are violations.
     *
     * @throws AssertionError with the first violations
     */
    public void check() {
        List<String> found = violations();
        if (!found.isEmpty()) {
            List<String> shown = found.subList(0, Math.min(MAX_REPORTED, found.size()));
            throw new AssertionError(
                    found.size() + " violations among " + size() + " grants:\n" + String.join("\n", shown));
        }
    }

    /** Goes through the times at which clients certainly started and stopped holding, and adds up the permits. */
    private static void findTooManyPermits(List<Grant> history, List<String> found) {
        List<PermitChange> changes = new ArrayList<>();
        for (Grant grant : history) {
            if (grant.grantedNanos() < grant.endedNanos()) {
                changes.add(new PermitChange(grant.grantedNanos(), grant.permits(), grant));
                changes.add(new PermitChange(grant.endedNanos(), -grant.permits(), grant));
            }
        }
        // At equal times, ends come first, because the clock cannot show which was earlier.
        changes.sort(Comparator.comparingLong(PermitChange::nanos).thenComparingLong(PermitChange::permits));
        long held = 0;
        for (PermitChange change : changes) {
            held += change.permits();
            if (change.permits() > 0 && held > change.grant().capacity()) {
                found.add("S1: " + held + " permits held with " + change.grant());
            }
        }
    }

    private static void findTokensNotUnique(List<Grant> history, List<String> found) {
        history.sort(Comparator.comparingLong(Grant::token));
        for (int i = 1; i < history.size(); i++) {
            if (history.get(i).token() == history.get(i - 1).token()) {
                found.add("S3: one token for " + history.get(i - 1) + " and " + history.get(i));
            }
        }
    }

    /**
     * Goes through the requests in the order in which they were made. Compares each token with the greatest token among the requests that
     * were queued before.
     */
    private static void findTokensOutOfOrder(List<Grant> history, List<String> found) {
        List<Grant> byRequestTime = new ArrayList<>(history);
        byRequestTime.sort(Comparator.comparingLong(Grant::askedNanos));
        List<Grant> byQueueTime = new ArrayList<>(history);
        byQueueTime.sort(Comparator.comparingLong(Grant::placedNanos));
        int next = 0;
        long newest = Long.MIN_VALUE;
        for (Grant grant : byRequestTime) {
            for (; next < byQueueTime.size() && byQueueTime.get(next).placedNanos() < grant.askedNanos(); next++) {
                newest = Math.max(newest, byQueueTime.get(next).token());
            }
            if (newest > grant.token()) {
                found.add(rule(history, grant, newest) + ": token " + newest + " came before " + grant);
            }
        }
    }

    /** Returns S3 if the request with the newer token was already granted when the other request was made, and L2 if it was only queued. */
    private static String rule(List<Grant> byToken, Grant later, long newest) {
        int low = 0;
        int high = byToken.size() - 1;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (byToken.get(middle).token() < newest) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return byToken.get(low).grantedNanos() < later.askedNanos() ? "S3" : "L2";
    }
}
