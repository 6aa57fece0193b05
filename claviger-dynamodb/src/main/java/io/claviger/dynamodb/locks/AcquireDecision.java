package io.claviger.dynamodb.locks;

import io.claviger.dynamodb.items.GrantReference;
import io.claviger.dynamodb.items.LockItemView;
import io.claviger.dynamodb.items.StoredGrant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides the next step for a waiting request, from the known state of its name at one moment. It changes nothing; the
 * {@link LockQueue} takes the step.
 */
final class AcquireDecision {
    /**
     * The maximum number of grants in one item. They stay far below DynamoDB's limit of 400 KB, unless the actors are
     * very long.
     */
    static final int MAX_GRANTS = 1_000;

    /**
     * After this time, a request that other clients keep waiting may be bypassed by smaller requests of its own client:
     * 1 s.
     */
    private static final long BYPASS_DELAY_NANOS = 1_000_000_000L;

    /** After this many lost races in a row, a request polls at the normal rate. */
    private static final int MAX_IMMEDIATE_RETRIES = 3;

    enum NextStep {
        /** Write, to be granted the permits. */
        ACQUIRE,
        /** Read the item. */
        READ,
        /** Write, to remove some of the expired grants and pending releases. There are too many for one write. */
        REMOVE_EXPIRED,
        WAIT,
        REJECT_CAPACITY,
        /** The permits are free, but the table could not renew one more grant. */
        REJECT_OVERLOAD,
        REJECT_EXTERNAL_ITEM
    }

    private final DynamoLockRequest head;
    private final String label;
    private final LeaseExpiryTracker expiryTracker;
    private final List<DynamoGrant> held;
    private final PendingReleaseTracker releases;
    private final PollSchedule polls;
    private final long now;

    /** @param held the leases that this client holds for the name */
    AcquireDecision(
            DynamoLockRequest head,
            String label,
            LeaseExpiryTracker expiryTracker,
            List<DynamoGrant> held,
            PendingReleaseTracker releases,
            PollSchedule polls,
            long nowNanos) {
        this.head = head;
        this.label = label;
        this.expiryTracker = expiryTracker;
        this.held = held;
        this.releases = releases;
        this.polls = polls;
        this.now = nowNanos;
    }

    /**
     * Returns the next step.
     *
     * @param fresh whether the known state of the item is newer than the request
     */
    NextStep next(boolean fresh) {
        if (!held.isEmpty() && held.get(0).capacity() != head.requested.capacity()) {
            return NextStep.REJECT_CAPACITY;
        }
        if (isBlockedByOwn() || (!head.isTry() && Math.max(polls.backoffLeftNanos(now), yieldLeftNanos()) > 0)) {
            return NextStep.WAIT;
        }
        LockItemView view = expiryTracker.view();
        if (head.conflicted) {
            return NextStep.READ;
        } else if (view == null) {
            return NextStep.ACQUIRE;
        } else if (hasLostTooManyRaces()) {
            return polls.pollDelayNanos(now) > 0 ? NextStep.WAIT : NextStep.READ;
        } else if (head.isMutex() && (!fresh || !releases.isEmpty())) {
            return NextStep.ACQUIRE;
        } else if (view.kind() == LockItemView.ItemKind.EXTERNAL) {
            return fresh ? NextStep.REJECT_EXTERNAL_ITEM : NextStep.READ;
        }
        return next(view, fresh);
    }

    private NextStep next(LockItemView view, boolean fresh) {
        List<StoredGrant> live = liveGrants(view).toList();
        if (!live.isEmpty() && view.capacity() != head.requested.capacity()) {
            return fresh ? NextStep.REJECT_CAPACITY : NextStep.READ;
        }
        if (!fitsBeside(live)) {
            return fresh && (head.isTry() || polls.pollDelayNanos(now) > 0) ? NextStep.WAIT : NextStep.READ;
        }
        if (overload().isPresent()) {
            return fresh ? NextStep.REJECT_OVERLOAD : NextStep.READ;
        }
        GrantRemovalBatch removed = removable();
        List<StoredGrant> left =
                view.grants().stream().filter(grant -> !removed.removes(grant)).toList();
        boolean enough = fitsBeside(left) && (left.isEmpty() || view.capacity() == head.requested.capacity());
        return enough ? NextStep.ACQUIRE : NextStep.REMOVE_EXPIRED;
    }

    /** Returns why the table could not renew the request's grant beside the others; empty = it could. */
    Optional<String> overload() {
        LockItemView view = expiryTracker.view();
        return RenewalLoadEstimator.overloadReason(
                head.requested.name(),
                view == null ? List.of() : liveGrants(view).toList(),
                RenewalLoadEstimator.plannedGrant(head, label));
    }

    private boolean fitsBeside(List<StoredGrant> grants) {
        long used = grants.stream().mapToLong(StoredGrant::permits).sum();
        return used + head.requested.permits() <= head.requested.capacity() && grants.size() < MAX_GRANTS;
    }

    /**
     * Whether grants of other clients have kept the request waiting for so long that smaller requests behind it may
     * bypass it.
     */
    boolean allowsBypass() {
        LockItemView view = expiryTracker.view();
        return bypassDelayLeftNanos() == Long.MAX_VALUE
                && view != null
                && view.capacity() == head.requested.capacity()
                && !fitsBeside(liveGrants(view).filter(grant -> !isOurs(grant)).toList());
    }

    /** Returns how long until smaller requests may bypass this one; {@link Long#MAX_VALUE} = they may do so now. */
    long bypassDelayLeftNanos() {
        long left = BYPASS_DELAY_NANOS - (now - head.sinceNanos);
        return left > 0 ? left : Long.MAX_VALUE;
    }

    /** Whether there is room for the request now, by the known state of the item. */
    boolean fitsNow() {
        LockItemView view = expiryTracker.view();
        return view != null && !isBlockedByOwn() && fitsBeside(liveGrants(view).toList());
    }

    /** Returns the grants that may not be removed. */
    private Stream<StoredGrant> liveGrants(LockItemView view) {
        List<GrantReference> expired = expiredGrants();
        return view.grants().stream()
                .filter(grant ->
                        !releases.has(grant) && expired.stream().noneMatch(grantRef -> grantRef.matches(grant)));
    }

    /**
     * Returns how long the request still leaves the lock to other clients. It keeps half of its timeout to ask for it,
     * unless it has waited behind a holder of this client. A busy client always has such a request, and would never yield.
     */
    long yieldLeftNanos() {
        if (polls.hasReleasedSince(head.sinceNanos)) {
            return polls.yieldLeftNanos(now);
        }
        long spare = head.waitLimitNanos().orElse(Long.MAX_VALUE) / 2 - (now - head.sinceNanos);
        return Math.min(polls.yieldLeftNanos(now), spare);
    }

    private boolean hasLostTooManyRaces() {
        return head.lostRaces >= MAX_IMMEDIATE_RETRIES && !head.isTry();
    }

    /** Whether the leases of this client alone keep the request waiting. Then no request to the table is needed. */
    boolean isBlockedByOwn() {
        long own = held.stream().mapToLong(DynamoGrant::permits).sum();
        return own + head.requested.permits() > head.requested.capacity();
    }

    /** Returns the grants that the next write may remove. */
    GrantRemovalBatch removable() {
        GrantRemovalBatch removable = new GrantRemovalBatch();
        releases.addTo(removable);
        expiredGrants().forEach(removable::add);
        return removable;
    }

    /** Returns how long until the next step, if no event comes earlier. */
    long waitNanos() {
        return Math.min(polls.pollDelayNanos(now), expiryTracker.nextExpiryNanos(now, this::isOurs));
    }

    private List<GrantReference> expiredGrants() {
        return expiryTracker.expiredGrants(now, this::isOurs);
    }

    /** Whether this client holds the grant or is releasing it. */
    private boolean isOurs(StoredGrant grant) {
        return releases.has(grant)
                || held.stream().anyMatch(lease -> lease.reference().slot().equals(grant.slot()));
    }
}
