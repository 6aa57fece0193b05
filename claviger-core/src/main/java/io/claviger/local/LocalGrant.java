package io.claviger.local;

import io.claviger.ClavigerException;
import io.claviger.Lease;
import io.claviger.LossReason;
import io.claviger.RejectedException;
import io.claviger.backend.EncodedHandOff;
import io.claviger.backend.EngineErrorTranslator;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.OwnerKey;
import io.claviger.spi.AcquireRequest;
import io.claviger.spi.BackendLease;
import io.claviger.spi.Grant;
import io.claviger.spi.TimeSource;
import io.claviger.spi.Validity;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A request for a lock and, after that, its grant. The same object has both roles, because a loss may arrive before the
 * reply with the grant.
 *
 * <p>The state changes under this object's monitor. Commands are submitted and callbacks are called outside it.
 */
final class LocalGrant implements Grant {
    /** The number of automatic renewals in each length of a lease. */
    private static final long RENEWALS_PER_LEASE = 3;

    private final LocalBackend backend;
    private final OwnerKey key;
    private final AcquireRequest request;
    private final CompletableFuture<Optional<Lease>> outcome = new CompletableFuture<>();
    private volatile long leaseNanos;
    private volatile long validUntilNanos;

    /** Guarded by this, like all the fields below. */
    private boolean waiting = true;

    private @Nullable LossReason lostBeforeGrant;
    private @Nullable BackendLease lease;

    /** The timer for the timeout of the wait, and later for the next renewal. */
    private TimeSource.@Nullable Timer timer;

    LocalGrant(LocalBackend backend, OwnerKey key, AcquireRequest request) {
        this.backend = backend;
        this.key = key;
        this.request = request;
        this.leaseNanos = request.leaseNanos();
        outcome.whenComplete((granted, failure) -> {
            if (outcome.isCancelled()) {
                withdraw();
            }
        });
    }

    OwnerKey ownerKey() {
        return key;
    }

    CompletableFuture<Optional<Lease>> outcome() {
        return outcome;
    }

    // ------------------------------------------------------------------------------------------ the request

    /** Requests the lock. */
    void acquire() {
        long sentNanos = backend.time().nanoTime();
        Event.Reply reply = backend.submit(request.toCommand(backend.origin(), key));
        if (reply instanceof Event.Granted granted) {
            granted(granted, sentNanos);
        } else if (reply instanceof Event.Queued) {
            request.waitLimit().ifPresent(limit -> scheduleTimeout(limit.toNanos()));
        } else if (reply instanceof Event.Rejected || reply instanceof Event.Deadlock) {
            fail(EngineErrorTranslator.of(request, reply));
        } else if (stopWaiting()) {
            outcome.complete(Optional.empty());
        }
    }

    /** Requests a lease that another client has handed off. */
    void adopt(OwnerKey ticket) {
        long sentNanos = backend.time().nanoTime();
        Event.Reply reply = backend.submit(request.toAdoption(backend.origin(), ticket, key));
        if (reply instanceof Event.Granted granted) {
            granted(granted, sentNanos);
        } else {
            fail(new RejectedException("the handed-off lease on '" + request.name()
                    + "' cannot be adopted: it was already adopted or released, or its time has passed"));
        }
    }

    /** Handles a grant that the engine made at {@code appliedNanos} or later. */
    void granted(Event.Granted granted, long appliedNanos) {
        BackendLease held = new BackendLease(backend, this, request.name(), granted.token(), request.isExclusive());
        LossReason already;
        synchronized (this) {
            if (!waiting) {
                return;
            }
            waiting = false;
            cancelTimer();
            validUntilNanos = endNanos(appliedNanos, leaseNanos);
            lease = held;
            already = lostBeforeGrant;
        }
        if (already == null) {
            held.watch();
            scheduleRenewal();
        } else {
            held.lose(already);
        }
        if (!outcome.complete(Optional.of(held))) {
            held.closeUnused();
        }
    }

    /** Handles the loss of the grant: the engine has taken it away, or the client was closed. */
    void lose(LossReason reason) {
        BackendLease held;
        synchronized (this) {
            held = lease;
            if (waiting && lostBeforeGrant == null) {
                lostBeforeGrant = reason;
            }
        }
        if (held != null) {
            held.lose(reason);
        }
    }

    /** Handles the close of the client: a waiting request fails, and a held lease is lost. */
    void clientClosed() {
        if (stopWaiting()) {
            outcome.completeExceptionally(new RejectedException("the client was closed"));
        } else {
            lose(LossReason.CLIENT_CLOSED);
        }
    }

    /** Withdraws a cancelled request. If the lock was granted first, it is released (S9). */
    private void withdraw() {
        if (stopWaiting() && backend.submit(new Command.Withdraw(backend.origin(), key)) instanceof Event.Granted) {
            backend.submit(new Command.Release(backend.origin(), key, true));
        }
    }

    private synchronized void scheduleTimeout(long limitNanos) {
        if (waiting) {
            timer = backend.time().schedule(this::onTimeout, limitNanos);
        }
    }

    /** Handles the timeout of the wait. The outcome is empty only if the lock was not granted first (L5, S9). */
    private void onTimeout() {
        Event.Reply reply = backend.submit(new Command.Withdraw(backend.origin(), key));
        if (!(reply instanceof Event.Granted) && stopWaiting()) {
            outcome.complete(Optional.empty());
        }
    }

    private void fail(ClavigerException refused) {
        if (stopWaiting()) {
            outcome.completeExceptionally(refused);
        }
    }

    /** Ends the request. Returns false if it was granted or has already ended. */
    private boolean stopWaiting() {
        synchronized (this) {
            if (!waiting || lostBeforeGrant != null) {
                return false;
            }
            waiting = false;
            cancelTimer();
        }
        backend.forget(this);
        return true;
    }

    // ------------------------------------------------------------------------------------------ the grant

    @Override
    public String key() {
        return key.text();
    }

    @Override
    public boolean isManual() {
        return request.isManual();
    }

    @Override
    public long leaseNanos() {
        return leaseNanos;
    }

    @Override
    public long leftNanos() {
        return leaseNanos == 0
                ? Long.MAX_VALUE
                : validUntilNanos - backend.time().nanoTime();
    }

    @Override
    public LossReason overdueReason() {
        return LossReason.EXPIRED;
    }

    @Override
    public CompletableFuture<Boolean> renew(long newNanos) {
        long length = newNanos == 0 ? leaseNanos : newNanos;
        long end = endNanos(backend.time().nanoTime(), length);
        if (end - validUntilNanos < 0) {
            // The engine may end a shorter lease before this thread has handled the reply.
            validUntilNanos = end;
            watch();
        }
        if (!(backend.submit(new Command.Renew(backend.origin(), key, newNanos)) instanceof Event.Renewed)) {
            return CompletableFuture.completedFuture(false);
        }
        leaseNanos = length;
        validUntilNanos = end;
        scheduleRenewal();
        return CompletableFuture.completedFuture(true);
    }

    private void watch() {
        BackendLease held;
        synchronized (this) {
            held = lease;
        }
        if (held != null) {
            held.watch();
        }
    }

    private static long endNanos(long sinceNanos, long lengthNanos) {
        return sinceNanos + lengthNanos - Validity.marginNanos(lengthNanos);
    }

    private synchronized void scheduleRenewal() {
        cancelTimer();
        if (lease != null && lease.isHeld() && leaseNanos != 0 && !request.isManual()) {
            timer = backend.time().schedule(lease::renewAsync, leaseNanos / RENEWALS_PER_LEASE);
        }
    }

    @Override
    public CompletableFuture<Boolean> release(boolean unused, Optional<LossReason> lost) {
        // Also after a loss: the engine then need not wait until the lease has expired or a revocation is confirmed.
        Event.Reply reply = backend.submit(new Command.Release(backend.origin(), key, unused));
        return CompletableFuture.completedFuture(reply instanceof Event.Released);
    }

    @Override
    public CompletableFuture<Optional<String>> handOff(Duration adoptable) {
        EncodedHandOff text = new EncodedHandOff(request.name(), LocalBackend.newKey(), request.options());
        Event.Reply reply =
                backend.submit(new Command.HandOff(backend.origin(), key, text.ticket(), adoptable.toNanos()));
        if (reply instanceof Event.HandedOff) {
            return CompletableFuture.completedFuture(Optional.of(text.encode()));
        }
        // The holder can no longer release the grant, and a revoked grant would wait for its release.
        backend.submit(new Command.Release(backend.origin(), key));
        return CompletableFuture.completedFuture(Optional.empty());
    }

    @Override
    public void ended(boolean overdue) {
        synchronized (this) {
            cancelTimer();
        }
        backend.forget(this);
    }

    private void cancelTimer() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }
}
