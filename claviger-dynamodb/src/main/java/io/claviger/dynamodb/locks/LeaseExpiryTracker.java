package io.claviger.dynamodb.locks;

import io.claviger.dynamodb.items.GrantReference;
import io.claviger.dynamodb.items.LockItemView;
import io.claviger.dynamodb.items.StoredGrant;
import io.claviger.spi.TimeSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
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
 *
 * <p><b>Outages.</b> If this client was cut off from the table when a lease ended, the holder probably was too, and may
 * still have to record the success of a job (SPEC O28). So that grant gets a grace period from the next response, as long
 * as the outage but at most {@link #MAX_GRACE_NANOS}. It gets only one, so that repeated failures cannot keep it for ever.
 * A grant that cannot {@linkplain StoredGrant#guardsWrites guard writes} gets none (SPEC S22).
 */
final class LeaseExpiryTracker {
    /** The longest grace period: 5 s. In an outage, a holder repeats its write every one to three seconds. */
    private static final long MAX_GRACE_NANOS = 5_000_000_000L;

    /** A request continues an outage if it comes within 15 s of the last failure. A job retries its start within 10 s. */
    private static final long MAX_RETRY_GAP_NANOS = 15_000_000_000L;

    /** The number of abandoned grants to remember. The oldest are kept, because the later writes of an outage rarely arrive. */
    private static final int MAX_ABANDONED = 16;

    /** The end of a lease, and the end of its grace period once it has got one. */
    private record Expiry(long endNanos, OptionalLong graceEndNanos) {}

    /** The time from the first request without a response to the last one that failed. */
    private record Outage(long startNanos, long lastFailureNanos) {}

    private final TimeSource time;
    private final DynamoClockEstimator serviceClock;
    private final BooleanSupplier givesGrace;
    private final List<GrantReference> abandoned = new ArrayList<>();

    private Map<GrantReference, Expiry> expiries = Map.of();
    private @Nullable LockItemView view;
    private @Nullable Outage outage;

    LeaseExpiryTracker(TimeSource time, DynamoClockEstimator serviceClock, BooleanSupplier givesGrace) {
        this.givesGrace = givesGrace;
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
        Map<GrantReference, Expiry> updated = new HashMap<>();
        for (StoredGrant grant : now.grants()) {
            GrantReference key = grant.reference();
            long left = serviceClock.leftNanos(grant);
            Expiry before = expiries.get(key);
            Expiry expiry = before == null
                    ? new Expiry(nowNanos + left, OptionalLong.empty())
                    : new Expiry(nowNanos + Math.min(left, before.endNanos() - nowNanos), before.graceEndNanos());
            long grace = graceNanos(grant, expiry, nowNanos);
            boolean needsGrace = grace > Math.max(0, expiry.endNanos() - nowNanos);
            updated.put(key, needsGrace ? new Expiry(expiry.endNanos(), OptionalLong.of(nowNanos + grace)) : expiry);
        }
        abandoned.removeIf(grantRef -> !now.has(grantRef));
        expiries = updated;
        view = now;
        outage = null;
    }

    /** Records that this client has given up the release of a grant. It may remove that grant whenever it finds it. */
    void abandon(GrantReference grantRef) {
        if (abandoned.size() < MAX_ABANDONED) {
            abandoned.add(grantRef);
        }
    }

    /** Records that a request has failed, or that its response is overdue. The next state of the item ends the outage. */
    void cutOff(long sentNanos, long nowNanos) {
        outage = new Outage(outage == null ? sentNanos : outage.startNanos(), nowNanos);
    }

    /** Forgets an outage that nothing has confirmed for a while, since a request begins to wait in an empty queue. */
    void restart(long nowNanos) {
        if (outage != null && nowNanos - outage.lastFailureNanos() > MAX_RETRY_GAP_NANOS) {
            outage = null;
        }
    }

    /** Returns the grace period that a grant would get if the outage ended now; 0 = none. */
    private long graceNanos(StoredGrant grant, Expiry expiry, long nowNanos) {
        return outage == null
                        || !givesGrace.getAsBoolean()
                        || !grant.guardsWrites()
                        || expiry.graceEndNanos().isPresent()
                        || expiry.endNanos() - outage.startNanos() <= 0
                ? 0
                : Math.min(MAX_GRACE_NANOS, nowNanos - outage.startNanos());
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
                .map(StoredGrant::reference)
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
     * Returns how long until a grant may be removed: its lease and its grace period must have ended, and its minimum
     * hold time must have passed.
     *
     * <p>The minimum hold time counts on the wall clock, so a client knows its end without watching the item. A
     * difference of some seconds between the clocks does no harm: a minimum hold time usually lasts minutes, and no
     * holder relies on its exact end.
     */
    private long leftNanos(StoredGrant grant, long nowNanos) {
        if (abandoned.stream().anyMatch(grantRef -> grantRef.matches(grant))) {
            return 0;
        }
        Expiry expiry = Objects.requireNonNull(expiries.get(grant.reference()), "each grant of the view has an end");
        long end = expiry.graceEndNanos().orElse(expiry.endNanos());
        long minimum = TimeUnit.MILLISECONDS.toNanos(grant.takenUntilMillis() - time.wallMillis());
        return Math.max(Math.max(end - nowNanos, graceNanos(grant, expiry, nowNanos)), minimum);
    }
}
