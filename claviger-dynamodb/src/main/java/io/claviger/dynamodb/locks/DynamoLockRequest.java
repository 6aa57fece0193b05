package io.claviger.dynamodb.locks;

import io.claviger.ClavigerException;
import io.claviger.Lease;
import io.claviger.spi.AcquireRequest;
import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A caller's request for permits, until it is completed. Used on the client's {@link BackendEventLoop} only; the
 * outcome is thread-safe.
 */
final class DynamoLockRequest {
    private final CompletableFuture<Optional<Lease>> outcome = new CompletableFuture<>();
    final AcquireRequest requested;
    final long leaseNanos;

    /** The number of the last operation that began before this request. Its response is too old to refuse this request. */
    long createdAtOperation;

    /** The time at which the request began to wait. */
    long sinceNanos;

    /** The number of operations sent for this request. After a limit, a try gives up. */
    int sent;

    /** How many times in a row the request was refused although its permits seemed to be free. */
    int lostRaces;

    /** Whether a transaction was using the item at the last write. Then a read finds out who holds the lock. */
    boolean conflicted;

    /** How many of its writes for a shared item have met a transaction. With the read that follows, each is two operations. */
    int sharedConflicts;

    /** The reason why the last grant was released unused; empty = none was, or the lock was taken since. */
    String unusedGrantReason = "";

    /** How many of its grants arrived too late to be used. */
    int lateGrants;

    /** Set while the request is granted and its token is being allocated. */
    @Nullable
    FencingTokenAllocator tokenAllocator;

    private TimeSource.@Nullable Timer timeoutTimer;

    DynamoLockRequest(AcquireRequest requested, long leaseNanos) {
        this.requested = requested;
        this.leaseNanos = leaseNanos;
    }

    CompletableFuture<Optional<Lease>> outcome() {
        return outcome;
    }

    /** Whether this is a try: a request that must not wait. */
    boolean isTry() {
        return requested.waitLimit().isPresent() && requested.waitLimit().get().isZero();
    }

    /** Returns how long the request may wait; empty = without limit. */
    Optional<Long> waitLimitNanos() {
        return requested.waitLimit().map(Duration::toNanos);
    }

    boolean isAllocatingToken() {
        return tokenAllocator != null;
    }

    /** Whether the name has a single permit. Then the whole item is the grant. */
    boolean isMutex() {
        return requested.capacity() == 1;
    }

    void setTimeoutTimer(TimeSource.Timer timer) {
        timeoutTimer = timer;
    }

    /** Completes the request with a lease. If the caller has cancelled the request, the lease is released. */
    void grant(Lease lease) {
        stopTimer();
        if (!outcome.complete(Optional.of(lease))) {
            lease.closeUnused();
        }
    }

    void refuse() {
        stopTimer();
        outcome.complete(Optional.empty());
    }

    void fail(ClavigerException why) {
        stopTimer();
        outcome.completeExceptionally(why);
    }

    private void stopTimer() {
        if (timeoutTimer != null) {
            timeoutTimer.cancel();
            timeoutTimer = null;
        }
    }
}
