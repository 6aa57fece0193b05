package io.claviger.dynamodb.locks;

import io.claviger.dynamodb.items.GrantReference;
import java.util.concurrent.CompletableFuture;

/**
 * The pending release of a grant that no caller of this client uses any more. The grant is removed from the table, or
 * transferred to the next waiter of this client. If the response to the granting write was lost, the grant may not
 * exist. Used on the client's {@link BackendEventLoop} only.
 *
 * <p>A grant that could not be renewed is released too, so that other clients need not wait for its whole lease.
 */
public final class PendingRelease {
    /** The result of a release. */
    enum ReleaseResult {
        /** This client removed it. */
        REMOVED,
        /** Another client had removed it before. */
        WAS_LOST,
        /** The table did not confirm the removal. Other clients may have to wait until the lease expires. */
        UNKNOWN
    }

    /** Where the grant comes from. */
    enum Source {
        /** This client has held it. */
        HELD,
        /** A write without a response has perhaps made it. */
        UNCONFIRMED_WRITE
    }

    final Source source;

    /** Changes if the grant turns out to be revoked. */
    GrantReference grantRef;

    /** Completes when the grant is removed, or when the client gives up. */
    final CompletableFuture<ReleaseResult> done = new CompletableFuture<>();

    /**
     * Until this time no other client can have removed the grant. If it is missing earlier, a write of this client
     * removed it.
     */
    final long exclusiveUntilNanos;

    /** The time at which the client gives up. */
    final long deadlineNanos;

    /**
     * The number of the last operation that began before the grant was queued for release. Its response is too old to
     * show the state of this grant.
     */
    final long createdAtOperation;

    /** How many writes were sent to remove the grant. */
    int writes;

    PendingRelease(
            Source source,
            GrantReference grantRef,
            long exclusiveUntilNanos,
            long deadlineNanos,
            long createdAtOperation) {
        this.source = source;
        this.grantRef = grantRef;
        this.exclusiveUntilNanos = exclusiveUntilNanos;
        this.deadlineNanos = deadlineNanos;
        this.createdAtOperation = createdAtOperation;
    }
}
