package io.claviger.spi;

import io.claviger.FencingToken;
import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LossReason;
import io.claviger.backend.DelayableRelease;
import io.claviger.backend.LeaseLossListeners;
import io.claviger.backend.UserCallbacks;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The lease of every backend. It has the rules for losing, renewing and releasing a lease; the {@link Grant} carries
 * them out.
 *
 * <p><b>A validity ends once.</b> A lease whose time has passed is lost, even if the backend confirms a renewal later.
 * Otherwise a holder could see its lease end and then become valid again (S7).
 *
 * <p><b>Threads.</b> The state changes under this object's monitor. The grant and the listeners are called outside it.
 */
public final class BackendLease implements Lease, DelayableRelease {
    private enum LeaseState {
        HELD,
        LOST,
        /** Released or handed off by its holder. */
        RELEASED
    }

    /** A renewal that its callers wait for. */
    private record PendingRenewal(long leaseNanos, CompletableFuture<Void> done) {}

    private final LockBackend backend;
    private final Grant grant;
    private final String name;
    private final long token;
    private final boolean exclusive;
    private final LeaseLossListeners listeners;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    /** All fields below are guarded by this. */
    private LeaseState state = LeaseState.HELD;

    private @Nullable LossReason lossReason;
    private Optional<String> lossDetail = Optional.empty();
    private TimeSource.@Nullable Timer deadline;
    private boolean renewing;
    private boolean isHolderStopped;
    private @Nullable PendingRenewal nextRenewal;
    private @Nullable CompletableFuture<Void> releasing;
    private @Nullable CompletionStage<?> lastWrite;

    /**
     * Creates the lease of a grant.
     *
     * @param token the fencing token; 0 if the client was opened without tokens
     * @param exclusive whether the grant has all permits of the name
     */
    public BackendLease(LockBackend backend, Grant grant, String name, long token, boolean exclusive) {
        this.backend = backend;
        this.grant = grant;
        this.name = name;
        this.token = token;
        this.exclusive = exclusive;
        this.listeners = new LeaseLossListeners(backend.executor());
    }

    /**
     * Watches the end of the validity. Called after the backend has stored the grant, so that it can report a loss; and
     * again after a renewal has shortened the lease.
     */
    public void watch() {
        if (grant.leaseNanos() != 0 && isValid()) {
            scheduleExpiryCheck(grant.leftNanos());
        }
    }

    /** Returns the grant, for its backend. */
    public Grant grant() {
        return grant;
    }

    LockBackend backend() {
        return backend;
    }

    /** Returns a future that completes when closing the client can no longer give the lock away. */
    CompletableFuture<Void> ended() {
        return ended;
    }

    /** Returns false if the client was opened without tokens. */
    public boolean hasToken() {
        return token != 0;
    }

    /** Returns whether its holder has released it, closed it or handed it off, even if it was lost before. */
    public synchronized boolean isClosed() {
        return releasing != null;
    }

    /** Returns whether the lease has not ended. Unlike {@link #isValid()}, this does not check the clock. */
    public synchronized boolean isHeld() {
        return state == LeaseState.HELD;
    }

    // ------------------------------------------------------------------------------------------ losses

    /** Ends the lease and notifies its holder. Does nothing if the lease has already ended. */
    public void lose(LossReason reason) {
        lose(reason, false);
    }

    private void lose(LossReason reason, boolean overdue) {
        Optional<String> detail = grant.renewalFailure();
        boolean isNotified;
        synchronized (this) {
            if (state != LeaseState.HELD) {
                return;
            }
            isNotified = isHolderStopped;
            state = LeaseState.LOST;
            lossReason = reason;
            lossDetail = detail;
            cancelExpiryCheck();
        }
        grant.ended(overdue);
        if (!isNotified) {
            listeners.lost(reason);
        }
        // A server keeps a revoked lock until its holder has stopped.
        if (reason != LossReason.REVOKED) {
            ended.complete(null);
        }
    }

    /** Shows the holder a loss because its client is closing. The grant is still renewed, until the holder releases it. */
    void stopHolder() {
        synchronized (this) {
            if (state != LeaseState.HELD || isHolderStopped) {
                return;
            }
            isHolderStopped = true;
        }
        listeners.lost(LossReason.CLIENT_CLOSED);
    }

    private synchronized boolean isHolderStopped() {
        return isHolderStopped;
    }

    @Override
    public void delayReleaseAfterLoss(CompletionStage<?> write) {
        synchronized (this) {
            lastWrite = write;
        }
        if (grant instanceof DelayableRelease delayable && isHeld()) {
            delayable.delayReleaseAfterLoss(write);
        }
    }

    /** Runs the backend's own release of an overdue grant, as soon as no write {@linkplain #delayReleaseAfterLoss delays} it. */
    public void releaseAfterLoss(Runnable release) {
        CompletionStage<?> write;
        synchronized (this) {
            write = lastWrite;
        }
        if (write == null) {
            release.run();
        } else {
            write.whenComplete((written, failure) -> UserCallbacks.runHere(release));
        }
    }

    private synchronized void scheduleExpiryCheck(long nanos) {
        cancelExpiryCheck();
        if (state == LeaseState.HELD) {
            // A renewal does not move this timer. When it runs, it is set again for the rest of the validity.
            deadline = backend.time().schedule(this::watch, Math.max(0, nanos));
        }
    }

    private void cancelExpiryCheck() {
        if (deadline != null) {
            deadline.cancel();
            deadline = null;
        }
    }

    // ------------------------------------------------------------------------------------------ state

    @Override
    public String name() {
        return name;
    }

    @Override
    public boolean isExclusive() {
        return exclusive;
    }

    @Override
    public String key() {
        return grant.key();
    }

    @Override
    public FencingToken token() {
        if (token == 0) {
            throw new UnsupportedOperationException(
                    "the lease on '" + name + "' has no token, since the client was opened with token=off");
        }
        return new FencingToken(token);
    }

    /** Does not show the key, which is a secret. */
    @Override
    public synchronized String toString() {
        return "Lease[" + name + ", " + (token == 0 ? "no token" : "token " + token) + ", " + state + "]";
    }

    @Override
    public Duration validity() {
        if (!isHeld() || isHolderStopped()) {
            return Duration.ZERO;
        }
        long left = grant.leftNanos();
        if (left > 0) {
            return Duration.ofNanos(left);
        }
        lose(grant.overdueReason(), true);
        return Duration.ZERO;
    }

    @Override
    public boolean isValid() {
        return !validity().isZero();
    }

    @Override
    public void checkpoint() {
        if (!isValid()) {
            throw whyNotHeld();
        }
    }

    @Override
    public Optional<String> renewalFailure() {
        Optional<String> current = grant.renewalFailure();
        synchronized (this) {
            return state == LeaseState.HELD ? current : lossDetail;
        }
    }

    @Override
    public void onLost(Consumer<LossReason> listener) {
        listeners.add(listener);
    }

    // ------------------------------------------------------------------------------------------ renewal

    @Override
    public void renew() {
        UserCallbacks.join(startRenewal(0));
    }

    @Override
    public CompletableFuture<Void> renewAsync() {
        return UserCallbacks.onExecutor(backend.executor(), startRenewal(0));
    }

    @Override
    public void renew(Duration length) {
        UserCallbacks.join(startRenewal(checkLength(length)));
    }

    @Override
    public CompletableFuture<Void> renewAsync(Duration length) {
        return UserCallbacks.onExecutor(backend.executor(), startRenewal(checkLength(length)));
    }

    private long checkLength(Duration length) {
        grant.checkLease(length);
        if (grant.leaseNanos() == 0) {
            throw new UnsupportedOperationException("the grant of '" + name
                    + "' has no lease, so its length cannot change; request the lock with LockOptions.lease");
        }
        return length.toNanos();
    }

    /**
     * Renews the grant. Two renewals never run at once, because their lengths could take effect in another order than
     * here. The calls that arrive during a renewal share the next one.
     */
    private CompletableFuture<Void> startRenewal(long leaseNanos) {
        CompletableFuture<Void> done = grant.newFuture();
        if (!isValid()) {
            done.completeExceptionally(whyNotHeld());
            return done;
        }
        synchronized (this) {
            if (renewing) {
                PendingRenewal next = nextRenewal == null ? new PendingRenewal(leaseNanos, done) : nextRenewal;
                nextRenewal = leaseNanos == 0 ? next : new PendingRenewal(leaseNanos, next.done());
                return next.done();
            }
            renewing = true;
        }
        renew(new PendingRenewal(leaseNanos, done));
        return done;
    }

    private void renew(PendingRenewal renewal) {
        grant.renew(renewal.leaseNanos()).whenComplete((held, failure) -> {
            PendingRenewal next;
            synchronized (this) {
                next = nextRenewal;
                nextRenewal = null;
                renewing = next != null;
            }
            if (failure == null && !held) {
                lose(LossReason.EXPIRED);
            }
            if (failure != null) {
                renewal.done().completeExceptionally(unconfirmed(failure));
            } else if (isValid()) {
                renewal.done().complete(null);
            } else {
                renewal.done().completeExceptionally(whyNotHeld());
            }
            if (next != null) {
                renew(next);
            }
        });
    }

    // ------------------------------------------------------------------------------------------ release and hand-off

    @Override
    public void release() {
        UserCallbacks.join(startRelease(false));
    }

    @Override
    public CompletableFuture<Void> releaseAsync() {
        return UserCallbacks.onExecutor(backend.executor(), startRelease(false));
    }

    @Override
    public void close() {
        close(false);
    }

    @Override
    public void closeUnused() {
        close(true);
    }

    private void close(boolean unused) {
        CompletableFuture<Void> released = startRelease(unused);
        if (!grant.isOnLoop()) {
            // Closing a lease does not report that it was lost before or that the release is unconfirmed.
            UserCallbacks.join(released.exceptionally(quiet -> null));
        }
    }

    private CompletableFuture<Void> startRelease(boolean unused) {
        CompletableFuture<Void> done = grant.newFuture();
        boolean wasHeld;
        Optional<LossReason> lost;
        synchronized (this) {
            if (releasing != null) {
                return releasing;
            }
            releasing = done;
            done.whenComplete((_, _) -> ended.complete(null));
            // The clock does not matter: if the backend still has the grant, no other client got it.
            wasHeld = state == LeaseState.HELD;
            lost = Optional.ofNullable(lossReason);
            if (wasHeld) {
                state = LeaseState.RELEASED;
                cancelExpiryCheck();
            }
        }
        if (wasHeld) {
            grant.ended(false);
        }
        grant.release(unused, lost).whenComplete((held, failure) -> {
            if (failure != null) {
                done.completeExceptionally(unconfirmed(failure));
            } else if (lost.isPresent() || !held) {
                done.completeExceptionally(lostException());
            } else {
                done.complete(null);
            }
        });
        return done;
    }

    @Override
    public String handOff(Duration adoptable) {
        return UserCallbacks.join(startHandOff(adoptable));
    }

    @Override
    public CompletableFuture<String> handOffAsync(Duration adoptable) {
        return UserCallbacks.onExecutor(backend.executor(), startHandOff(adoptable));
    }

    private CompletableFuture<String> startHandOff(Duration adoptable) {
        grant.checkLease(adoptable);
        CompletableFuture<String> done = grant.newFuture();
        boolean valid = isValid();
        synchronized (this) {
            if (!valid || state != LeaseState.HELD) {
                done.completeExceptionally(whyNotHeld());
                return done;
            }
            state = LeaseState.RELEASED;
            releasing = CompletableFuture.completedFuture(null);
            done.whenComplete((_, _) -> ended.complete(null));
            cancelExpiryCheck();
        }
        grant.ended(false);
        grant.handOff(adoptable).whenComplete((text, failure) -> {
            if (failure != null) {
                done.completeExceptionally(unconfirmed(failure));
            } else if (text.isEmpty()) {
                done.completeExceptionally(lostException());
            } else {
                done.complete(text.get());
            }
        });
        return done;
    }

    // ------------------------------------------------------------------------------------------ exceptions

    private synchronized LeaseLostException lostException() {
        LossReason reason =
                Objects.requireNonNullElse(lossReason, isHolderStopped ? LossReason.CLIENT_CLOSED : LossReason.EXPIRED);
        return lossDetail
                .map(detail -> new LeaseLostException(name, reason, detail))
                .orElseGet(() -> new LeaseLostException(name, reason));
    }

    private synchronized RuntimeException whyNotHeld() {
        return state == LeaseState.RELEASED
                ? new IllegalStateException("the lease on '" + name + "' was released")
                : lostException();
    }

    /** Returns the exception for a request without a response. A loss that is known by now explains more. */
    private synchronized Throwable unconfirmed(Throwable failure) {
        return state == LeaseState.LOST ? lostException() : UserCallbacks.cause(failure);
    }
}
