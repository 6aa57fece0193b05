package io.claviger.dynamodb.locks;

import io.claviger.dynamodb.items.GrantReference;
import io.claviger.dynamodb.items.StoredGrant;
import io.claviger.dynamodb.items.LockItemView;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides the next step for a waiting request, from the known state of its name at one moment. It changes nothing; the
 * {@link LockQueue} takes the step.
 */
final class AcquireDecision {
    /** The most grants in one item. They stay far below DynamoDB's limit of 400 KB, unless the actors are very long. */
    static final int MAX_GRANTS = 1_000;

    /** After this time, a request that other clients keep waiting lets smaller requests of its own client pass: 1 s. */
    private static final long PATIENCE_NANOS = 1_000_000_000L;

    /** After this many lost races in a row, a request polls at the normal rate. */
    private static final int QUICK_ATTEMPTS = 3;

    enum Next {
        /** Write, to be granted the permits. */
        ACQUIRE,
        /** Read the item. */
        READ,
        /** Write, to remove some of the expired or returned grants. There are too many for one write. */
        REMOVE_EXPIRED,
        WAIT,
        REJECT_CAPACITY,
        /** The permits are free, but the table could not renew one more grant. */
        REJECT_OVERLOAD,
        REJECT_FOREIGN
    }

    private final DynamoRequest head;
    private final String label;
    private final LeaseObserver observed;
    private final List<DynamoGrant> held;
    private final ReturnedGrants returned;
    private final PollSchedule polls;
    private final long now;

    /** @param held the leases that this client holds for the name */
    AcquireDecision(
            DynamoRequest head,
            String label,
            LeaseObserver observed,
            List<DynamoGrant> held,
            ReturnedGrants returned,
            PollSchedule polls,
            long nowNanos) {
        this.head = head;
        this.label = label;
        this.observed = observed;
        this.held = held;
        this.returned = returned;
        this.polls = polls;
        this.now = nowNanos;
    }

    /**
     * Returns the next step.
     *
     * @param fresh whether the known state of the item is newer than the request
     */
    Next next(boolean fresh) {
        if (!held.isEmpty() && held.get(0).capacity() != head.asked.capacity()) {
            return Next.REJECT_CAPACITY;
        }
        if (isBlockedByOwn() || (!head.isTry() && Math.max(polls.pauseLeftNanos(now), polls.restLeftNanos(now)) > 0)) {
            return Next.WAIT;
        }
        LockItemView view = observed.view();
        if (head.conflicted) {
            return Next.READ;
        } else if (view == null) {
            return Next.ACQUIRE;
        } else if (isOvertaken()) {
            return polls.lookInNanos(now) > 0 ? Next.WAIT : Next.READ;
        } else if (head.isForAll() && (!fresh || !returned.isEmpty())) {
            return Next.ACQUIRE;
        } else if (view.kind() == LockItemView.ItemKind.EXTERNAL) {
            return fresh ? Next.REJECT_FOREIGN : Next.READ;
        }
        return next(view, fresh);
    }

    private Next next(LockItemView view, boolean fresh) {
        List<StoredGrant> staying = staying(view).toList();
        if (!staying.isEmpty() && view.capacity() != head.asked.capacity()) {
            return fresh ? Next.REJECT_CAPACITY : Next.READ;
        }
        if (!fitsBeside(staying)) {
            return fresh && (head.isTry() || polls.lookInNanos(now) > 0) ? Next.WAIT : Next.READ;
        }
        if (overload().isPresent()) {
            return fresh ? Next.REJECT_OVERLOAD : Next.READ;
        }
        Batch removed = removable();
        List<StoredGrant> left =
                view.grants().stream().filter(grant -> !removed.takes(grant)).toList();
        boolean enough = fitsBeside(left) && (left.isEmpty() || view.capacity() == head.asked.capacity());
        return enough ? Next.ACQUIRE : Next.REMOVE_EXPIRED;
    }

    /** Returns why the table could not renew the request's grant beside the others; empty = it could. */
    Optional<String> overload() {
        LockItemView view = observed.view();
        StoredGrant asked = new StoredGrant(
                RenewalLoad.slotPrefix(head.asked.options()),
                "",
                head.leaseNanos,
                head.asked.permits(),
                0,
                label,
                head.asked.options().actor().orElse(""));
        return RenewalLoad.refusal(
                head.asked.name(), view == null ? List.of() : staying(view).toList(), asked);
    }

    private boolean fitsBeside(List<StoredGrant> grants) {
        long used = grants.stream().mapToLong(StoredGrant::permits).sum();
        return used + head.asked.permits() <= head.asked.capacity() && grants.size() < MAX_GRANTS;
    }

    /** Whether grants of other clients have kept the request waiting for so long that smaller requests behind it may pass. */
    boolean letsOthersPass() {
        LockItemView view = observed.view();
        return patienceLeftNanos() == Long.MAX_VALUE
                && view != null
                && view.capacity() == head.asked.capacity()
                && !fitsBeside(staying(view).filter(grant -> !isOurs(grant)).toList());
    }

    /** Returns how long until smaller requests may pass; {@link Long#MAX_VALUE} = they may pass now. */
    long patienceLeftNanos() {
        long left = PATIENCE_NANOS - (now - head.sinceNanos);
        return left > 0 ? left : Long.MAX_VALUE;
    }

    /** Whether there is room for the request now, by the known state of the item. */
    boolean isFitting() {
        LockItemView view = observed.view();
        return view != null && !isBlockedByOwn() && fitsBeside(staying(view).toList());
    }

    /** Returns the grants that may not be taken away. */
    private Stream<StoredGrant> staying(LockItemView view) {
        List<GrantReference> overdue = overdue();
        return view.grants().stream()
                .filter(grant -> !returned.has(grant) && overdue.stream().noneMatch(holding -> holding.matches(grant)));
    }

    private boolean isOvertaken() {
        return head.overtaken >= QUICK_ATTEMPTS && !head.isTry();
    }

    /** Whether the leases of this client alone keep the request waiting. Then the table need not be asked. */
    boolean isBlockedByOwn() {
        long own = held.stream().mapToLong(DynamoGrant::permits).sum();
        return own + head.asked.permits() > head.asked.capacity();
    }

    /** Returns the grants that the next write may remove. */
    Batch removable() {
        Batch removable = new Batch();
        returned.addTo(removable);
        overdue().forEach(removable::add);
        return removable;
    }

    /** Returns how long until the next step, if no event comes earlier. */
    long waitNanos() {
        return Math.min(polls.lookInNanos(now), observed.nextOverdueNanos(now, this::isOurs));
    }

    private List<GrantReference> overdue() {
        return observed.overdue(now, this::isOurs);
    }

    /** Whether this client holds the grant or is giving it back. */
    private boolean isOurs(StoredGrant grant) {
        return returned.has(grant)
                || held.stream().anyMatch(lease -> lease.holding().slot().equals(grant.slot()));
    }
}
