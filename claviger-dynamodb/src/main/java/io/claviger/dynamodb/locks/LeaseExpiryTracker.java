package io.claviger.dynamodb.locks;

import io.claviger.dynamodb.items.GrantReference;
import io.claviger.dynamodb.items.LockItemView;
import io.claviger.dynamodb.items.StoredGrant;
import io.claviger.spi.TimeSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Determines when this client may remove each grant of a name. Either of two conditions permits it:
 *
 * <ul>
 *   <li>The client has seen the same version for the whole length of the lease, on its own monotonic clock.
 *   <li>DynamoDB's own time shows that the lease has ended; see {@link DynamoClockEstimator}.
 * </ul>
 *
 * <p>The holder renews the grant before that, or stops relying on it.
 */
final class LeaseExpiryTracker {
    private final TimeSource time;
    private final DynamoClockEstimator serviceClock;

    /** The time from which each grant may be removed. */
    private Map<GrantReference, Long> endNanos = Map.of();

    private @Nullable LockItemView view;

    LeaseExpiryTracker(TimeSource time, DynamoClockEstimator serviceClock) {
        this.time = time;
        this.serviceClock = serviceClock;
    }

    /** Returns the last known state of the item; null = it was never read. */
    @Nullable
    LockItemView view() {
        return view;
    }

    /**
     * Records a new state of the item. The leases in it count from now, not from the moment at which the table sent the
     * response.
     */
    void updateView(LockItemView now, long nowNanos) {
        Map<GrantReference, Long> ends = new HashMap<>();
        for (StoredGrant grant : now.grants()) {
            GrantReference key = key(grant);
            long left = serviceClock.leftNanos(grant);
            Long before = endNanos.get(key);
            ends.put(key, nowNanos + (before == null ? left : Math.min(left, before - nowNanos)));
        }
        endNanos = ends;
        view = now;
    }

    /** Records that this client has renewed one of its grants, which now has another version. */
    void renewed(String slot, String version, long nowNanos) {
        if (view != null) {
            List<StoredGrant> grants = view.grants().stream()
                    .map(grant -> grant.slot().equals(slot) ? grant.withVersion(version) : grant)
                    .toList();
            String itemVersion = slot.isEmpty() ? version : view.version();
            updateView(new LockItemView(view.kind(), itemVersion, view.capacity(), view.token(), grants), nowNanos);
        }
    }

    /** Returns the grants that may be removed now. */
    List<GrantReference> expiredGrants(long nowNanos, Predicate<StoredGrant> except) {
        return grants().stream()
                .filter(grant -> !except.test(grant) && leftNanos(grant, nowNanos) <= 0)
                .map(LeaseExpiryTracker::key)
                .toList();
    }

    /** Returns how long until the next grant may be removed; {@link Long#MAX_VALUE} = there is none. */
    long nextExpiryNanos(long nowNanos, Predicate<StoredGrant> except) {
        return grants().stream()
                .filter(grant -> !except.test(grant))
                .mapToLong(grant -> leftNanos(grant, nowNanos))
                .filter(left -> left > 0)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    private List<StoredGrant> grants() {
        return view == null ? List.of() : view.grants();
    }

    /**
     * Returns how long until a grant may be removed: its lease must have ended, and its minimum hold time must have
     * passed.
     *
     * <p>The minimum hold time counts on the wall clock, so a client knows its end without watching the item. A
     * difference of some seconds between the clocks does no harm: a minimum hold time usually lasts minutes, and no
     * holder relies on its exact end.
     */
    private long leftNanos(StoredGrant grant, long nowNanos) {
        long end = Objects.requireNonNull(endNanos.get(key(grant)), "each grant of the view has an end");
        long minimum = TimeUnit.MILLISECONDS.toNanos(grant.takenUntilMillis() - time.wallMillis());
        return Math.max(end - nowNanos, minimum);
    }

    private static GrantReference key(StoredGrant grant) {
        return new GrantReference(grant.slot(), List.of(grant.version()));
    }
}
