package io.claviger.dynamodb.locks;

import io.claviger.dynamodb.items.StoredGrant;
import io.claviger.dynamodb.items.LockItemView;
import io.claviger.dynamodb.locks.Returned.End;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** The grants of one name that this client is giving back. Used on the client's {@link Loop} only. */
public final class ReturnedGrants {
    /** The reason why a grant is no longer in an item. */
    enum Cause {
        /** A write of this client took effect. */
        WRITE,
        /** A write of this client was refused, but an earlier copy of it may have taken effect. */
        PERHAPS_COPY,
        /** The reason is unknown. */
        NONE
    }

    /**
     * The most grants to remember: more than one item can have. Beyond that the oldest is dropped. Most likely the
     * response to its granting write was lost, and it does not exist.
     */
    private static final int MAX = 2 * AcquireDecision.MAX_GRANTS;

    private final List<Returned> all = new ArrayList<>();

    void add(Returned back) {
        all.add(back);
        if (all.size() > MAX) {
            all.remove(0).done.complete(End.UNKNOWN);
        }
    }

    boolean isEmpty() {
        return all.isEmpty();
    }

    boolean has(StoredGrant grant) {
        return all.stream().anyMatch(back -> back.holding.matches(grant));
    }

    /**
     * Whether a grant with a slot is missing from the known state of the item. Then the item must be read before the
     * grant can be removed.
     */
    boolean isUnseenIn(LockItemView view) {
        return all.stream().anyMatch(back -> !back.holding.slot().isEmpty() && !view.has(back.holding));
    }

    /** Adds the returned grants to a write that removes them, as many as fit. */
    void addTo(Batch taken) {
        all.forEach(back -> taken.add(back.holding));
    }

    /** Counts a write that removes these grants. */
    void sent(Batch taken) {
        all.stream().filter(back -> taken.has(back.holding)).forEach(back -> back.writes++);
    }

    void giveUp(long nowNanos) {
        endIf(back -> nowNanos - back.giveUpNanos >= 0, End.UNKNOWN);
    }

    void giveUpAll() {
        endIf(back -> true, End.UNKNOWN);
    }

    /**
     * Completes the returned grants that are no longer in the item.
     *
     * @param operation the number of the request whose response is the view
     * @param cause the reason why grants may be missing
     */
    void settle(LockItemView view, long operation, Cause cause, long nowNanos) {
        for (Returned back : List.copyOf(all)) {
            if (back.born < operation && !view.has(back.holding)) {
                // No other client removes a grant before its lease expires. So an earlier copy of this client's write
                // removed it.
                boolean copy = (cause == Cause.PERHAPS_COPY || back.writes > 1) && nowNanos - back.oursUntilNanos < 0;
                all.remove(back);
                back.done.complete(cause == Cause.WRITE || copy ? End.GONE : End.WAS_LOST);
            }
        }
    }

    private void endIf(Predicate<Returned> condition, End end) {
        List<Returned> ending = all.stream().filter(condition).toList();
        all.removeAll(ending);
        ending.forEach(back -> back.done.complete(end));
    }
}
