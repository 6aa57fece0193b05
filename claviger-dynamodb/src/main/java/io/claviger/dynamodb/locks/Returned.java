package io.claviger.dynamodb.locks;

import io.claviger.dynamodb.items.GrantReference;
import java.util.concurrent.CompletableFuture;

/**
 * A grant that no caller of this client uses any more. It is given back to the table, or passed on to the next waiter
 * of this client. If the response to the granting write was lost, the grant may not exist. Used on the client's
 * {@link Loop} only.
 *
 * <p>A grant that could not be renewed is given back too, so that other clients need not wait for its whole lease.
 */
public final class Returned {
    /** The end of a returned grant. */
    enum End {
        /** This client removed it. */
        GONE,
        /** Another client had removed it before. */
        WAS_LOST,
        /** The table did not confirm the removal. Other clients may have to wait until the lease expires. */
        UNKNOWN
    }

    final GrantReference holding;

    /** Completes when the grant is gone, or when the client gives up. */
    final CompletableFuture<End> done = new CompletableFuture<>();

    /** Until this time no other client can have removed the grant. If it is gone earlier, a write of this client removed it. */
    final long oursUntilNanos;

    /** The time at which the client gives up. */
    final long giveUpNanos;

    /** The number of the last operation that began before the grant was returned. Its response says nothing about this grant. */
    final long born;

    /** How many writes were sent to remove the grant. */
    int writes;

    Returned(GrantReference holding, long oursUntilNanos, long giveUpNanos, long born) {
        this.holding = holding;
        this.oursUntilNanos = oursUntilNanos;
        this.giveUpNanos = giveUpNanos;
        this.born = born;
    }
}
