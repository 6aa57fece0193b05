package io.claviger.dynamodb.locks;

import io.claviger.dynamodb.items.LockItemView;
import io.claviger.dynamodb.items.StoredGrant;
import io.claviger.dynamodb.locks.PendingRelease.ReleaseResult;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Tracks the grants of one name that this client is releasing. Used on the client's {@link BackendEventLoop} only. */
public final class PendingReleaseTracker {
    /** The reason why a grant is no longer in an item. */
    enum RemovalCause {
        /** A write of this client took effect. */
        WRITE,
        /** A write of this client was refused, but an earlier copy of it may have taken effect. */
        PERHAPS_COPY,
        /** The reason is unknown. */
        NONE
    }

    /**
     * The maximum number of grants to remember: more than one item can have. Beyond that the oldest is dropped. Most
     * likely the response to its granting write was lost, and it does not exist.
     */
    private static final int MAX_PENDING = 2 * AcquireDecision.MAX_GRANTS;

    private final List<PendingRelease> all = new ArrayList<>();

    void add(PendingRelease pending) {
        all.add(pending);
        if (all.size() > MAX_PENDING) {
            all.remove(0).done.complete(ReleaseResult.UNKNOWN);
        }
    }

    boolean isEmpty() {
        return all.isEmpty();
    }

    boolean hasHeldGrant() {
        return all.stream().anyMatch(pending -> pending.source == PendingRelease.Source.HELD);
    }

    boolean has(StoredGrant grant) {
        return all.stream().anyMatch(pending -> pending.grantRef.matches(grant));
    }

    /**
     * Whether a grant with a slot is missing from the known state of the item. Then the item must be read before the
     * grant can be removed.
     */
    boolean isUnseenIn(LockItemView view) {
        return all.stream().anyMatch(pending -> !pending.grantRef.slot().isEmpty() && !view.has(pending.grantRef));
    }

    /** Adds the grants of the pending releases to a write that removes them, as many as fit. */
    void addTo(GrantRemovalBatch batch) {
        all.forEach(pending -> batch.add(pending.grantRef));
    }

    /** Counts a write that removes these grants. */
    void sent(GrantRemovalBatch batch) {
        all.stream().filter(pending -> batch.has(pending.grantRef)).forEach(pending -> pending.writes++);
    }

    void giveUp(long nowNanos) {
        endIf(pending -> nowNanos - pending.deadlineNanos >= 0, ReleaseResult.UNKNOWN);
    }

    void giveUpAll() {
        endIf(pending -> true, ReleaseResult.UNKNOWN);
    }

    /**
     * Completes the pending releases whose grants are no longer in the item.
     *
     * @param operation the number of the request whose response is the view
     * @param cause the reason why grants may be missing
     */
    void settle(LockItemView view, long operation, RemovalCause cause, long nowNanos) {
        for (PendingRelease pending : List.copyOf(all)) {
            if (view.has(pending.grantRef.revoked())) {
                // The next write confirms the revocation, so that waiters need not wait for the end of the lease.
                pending.grantRef = pending.grantRef.revoked();
            } else if (pending.createdAtOperation < operation && !view.has(pending.grantRef)) {
                // No other client removes a grant before its lease expires. So an earlier copy of this client's write
                // removed it.
                boolean copy = (cause == RemovalCause.PERHAPS_COPY || pending.writes > 1)
                        && nowNanos - pending.exclusiveUntilNanos < 0;
                all.remove(pending);
                pending.done.complete(
                        cause == RemovalCause.WRITE || copy ? ReleaseResult.REMOVED : ReleaseResult.WAS_LOST);
            }
        }
    }

    private void endIf(Predicate<PendingRelease> condition, ReleaseResult end) {
        List<PendingRelease> ending = all.stream().filter(condition).toList();
        all.removeAll(ending);
        ending.forEach(pending -> pending.done.complete(end));
    }
}
