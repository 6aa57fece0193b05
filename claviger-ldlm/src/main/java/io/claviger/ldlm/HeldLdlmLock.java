package io.claviger.ldlm;

import io.claviger.LossReason;
import io.claviger.backend.UserCallbacks;
import io.claviger.protocol.ldlm.LockResponse;
import io.claviger.protocol.ldlm.RenewRequest;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource.Timer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A lock that this client holds. Renews the lock, tracks its validity, and notifies listeners if it is lost. It begins
 * with the grant and ends once, by release or loss. Thread-safe.
 */
final class HeldLdlmLock {
    /**
     * A renewal without a response is retried after a tenth of the lock timeout, or after the retry delay if that is
     * shorter.
     */
    private static final int RETRY_DIVISOR = 10;

    /** How long the renewal after the end of a connection may take: 3 s, in which a cluster elects its leader. */
    private static final long RECONNECT_RENEWAL_NANOS = 3_000_000_000L;

    /** Means that the connection that locked the lock is unknown. */
    private static final long NO_CONNECTION = 0;

    private enum State {
        HELD,
        RELEASING,
        /** The release got no response. The user may retry. */
        IN_DOUBT,
        RELEASED,
        LOST
    }

    private final LdlmLockOperations locks;
    private final LockNameAndKey key;
    private final long token;
    private volatile LdlmLock lock;

    /** This object guards all fields below. */
    private final List<Consumer<LossReason>> listeners = new ArrayList<>(1);

    private final LockValidityTracker validity;
    private final Set<PendingLdlmRenewal> renewals = new HashSet<>();
    private State state = State.HELD;

    private long connection = NO_CONNECTION;
    private boolean isRenewedHere;
    private boolean isRenewing;
    private boolean isConnectionInDoubt;
    private boolean isRetriedAtOnce;
    private @Nullable Timer renewalTimer;
    private @Nullable Timer expiryTimer;
    private @Nullable LossReason loss;
    private CompletableFuture<Void> release = new CompletableFuture<>();

    HeldLdlmLock(LdlmLockOperations locks, LockNameAndKey key, long token) {
        this.locks = locks;
        this.key = key;
        this.token = token;
        this.validity = new LockValidityTracker(locks.time());
        this.lock = new LdlmLock(key.name(), this);
    }

    /** Sets the lock object that the user gets. Called before {@link #begin}. */
    void setLock(LdlmLock owner) {
        lock = owner;
    }

    LdlmLock lock() {
        return lock;
    }

    LockNameAndKey key() {
        return key;
    }

    Executor executor() {
        return locks.settings().executor();
    }

    OptionalLong token() {
        return token == 0 ? OptionalLong.empty() : OptionalLong.of(token);
    }

    /** Begins with a lock that was requested at the given moment and granted over the given connection. */
    synchronized void begin(Duration timeout, SendTime since, long grantConnection) {
        isRenewedHere = locks.settings().autoRenewLocks() && !timeout.isZero();
        connection = grantConnection;
        validity.begin(timeout, since);
        scheduleAll();
    }

    /** Restarts the time after {@link LdlmClient#renew} for a key that this client did not lock itself. */
    synchronized void renewedFor(Duration timeout, SendTime since) {
        if (state == State.HELD) {
            validity.begin(timeout, since);
            scheduleAll();
        }
    }

    // ------------------------------------------------------------------------------------------ validity

    synchronized boolean isHeld() {
        return state == State.HELD && leftNanos() > 0;
    }

    /**
     * Returns whether the lock was released, or ended with its client. Then there is nothing to unlock and no loss to
     * report.
     */
    synchronized boolean isSettled() {
        return state == State.LOST ? loss == LossReason.CLIENT_CLOSED : state != State.HELD;
    }

    synchronized Duration validity() {
        return state == State.HELD ? Duration.ofNanos(Math.max(0, leftNanos())) : Duration.ZERO;
    }

    private long leftNanos() {
        return Math.min(validity.leftNanos(), untilSilentNanos());
    }

    private long untilSilentNanos() {
        return dependsOnProbes()
                ? validity.untilSilentNanos(locks.prober().lastContact(connection, validity.base()))
                : Long.MAX_VALUE;
    }

    private boolean dependsOnProbes() {
        return locks.endsWithConnection(token) && validity.exceedsSilenceLimit();
    }

    private LossReason lossReason() {
        return validity.leftNanos() > 0 ? LossReason.SERVER_UNREACHABLE : validity.lossReason();
    }

    private void scheduleAll() {
        if (dependsOnProbes()) {
            locks.prober().watch(key);
        }
        if (validity.hasTimeout() || dependsOnProbes()) {
            scheduleExpiry();
        }
        if (isRenewedHere) {
            scheduleRenewal(validity.untilRenewalNanos(locks.settings().renewalRule()));
        }
    }

    private void scheduleExpiry() {
        if (expiryTimer != null) {
            expiryTimer.cancel();
        }
        expiryTimer = locks.time().schedule(this::loseIfExpired, leftNanos());
    }

    private void loseIfExpired() {
        LossReason reason;
        boolean endsByItself;
        synchronized (this) {
            if (state != State.HELD) {
                return;
            }
            if (leftNanos() > 0) {
                scheduleExpiry();
                return;
            }
            reason = lossReason();
            endsByItself = validity.hasTimeout();
        }
        lose(reason);
        if (!endsByItself) {
            // A server that was only paused would keep the lock for as long as the connection lives.
            locks.unlockQuietly(key);
        }
    }

    // ------------------------------------------------------------------------------------------ renewals

    private void scheduleRenewal(long delayNanos) {
        if (renewalTimer != null) {
            renewalTimer.cancel();
        }
        renewalTimer = locks.time().schedule(this::renewInBackground, Math.max(0, delayNanos));
    }

    private void renewInBackground() {
        Duration timeout;
        Duration deadline;
        synchronized (this) {
            if (state != State.HELD || isRenewing) {
                return;
            }
            isRenewing = true;
            timeout = validity.requestedTimeout();
            long third =
                    RenewalRule.EVERY_THIRD.interval(validity.lockTimeout()).toNanos();
            long limit = mayBeFreed() ? Math.min(third, RECONNECT_RENEWAL_NANOS) : third;
            deadline = Duration.ofNanos(Math.max(1, Math.min(limit, leftNanos())));
        }
        // The call has no retries of its own: {@link #renewLater} retries the renewal while time remains.
        send(
                new PendingLdlmRenewal(PendingLdlmRenewal.Initiator.TIMER, timeout),
                RpcSpec.renew(key, timeout, Optional.of(deadline), 0));
    }

    /** Renews the lock for the user. The future completes in a thread that must not be blocked. */
    CompletableFuture<Void> renew(Duration timeout) {
        synchronized (this) {
            if (state == State.LOST) {
                return CompletableFuture.failedFuture(lost());
            }
            if (state != State.HELD) {
                return CompletableFuture.failedFuture(LdlmLock.notLocked("renew"));
            }
        }
        return send(new PendingLdlmRenewal(PendingLdlmRenewal.Initiator.USER, timeout), locks.renewal(key, timeout));
    }

    private CompletableFuture<Void> send(PendingLdlmRenewal renewal, RpcSpec<RenewRequest, LockResponse> rpc) {
        synchronized (this) {
            renewals.forEach(PendingLdlmRenewal::markOverlapping);
            if (!renewals.isEmpty()) {
                renewal.markOverlapping();
            }
            renewals.add(renewal);
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        locks.calls().start(rpc).whenComplete((response, failure) -> {
            RuntimeException refused = failure != null
                    ? LdlmLockOperations.unwrapped(failure)
                    : LdlmLockOperations.errorOf(response.message());
            renewalCompleted(renewal, response, refused);
            if (refused == null) {
                done.complete(null);
            } else {
                done.completeExceptionally(refused);
            }
        });
        return done;
    }

    private void renewalCompleted(
            PendingLdlmRenewal renewal,
            @Nullable RpcResponse<LockResponse> response,
            @Nullable RuntimeException refused) {
        LossReason lost = null;
        synchronized (this) {
            renewals.remove(renewal);
            if (renewal.initiator() == PendingLdlmRenewal.Initiator.TIMER) {
                isRenewing = false;
            }
            if (state != State.HELD) {
                return;
            }
            if (refused == null) {
                confirmed(renewal, Objects.requireNonNull(response));
            } else if (refused instanceof LdlmException known && known.code() != LdlmException.NO_CODE) {
                lost = afterRefusal();
            } else if (renewal.initiator() == PendingLdlmRenewal.Initiator.TIMER && mayBeFreed() && !isRetriedAtOnce) {
                lost = LossReason.SESSION_LOST;
            } else if (renewal.initiator() == PendingLdlmRenewal.Initiator.TIMER) {
                renewLater(refused);
            }
        }
        if (lost != null) {
            lose(lost);
        }
    }

    /** Returns whether the server may have freed the lock with its connection, for example when a follower was killed. */
    private boolean mayBeFreed() {
        return isConnectionInDoubt && locks.endsWithConnection(token);
    }

    private void confirmed(PendingLdlmRenewal renewal, RpcResponse<LockResponse> response) {
        connection = connection == NO_CONNECTION ? NO_CONNECTION : response.connection();
        isConnectionInDoubt = false;
        isRetriedAtOnce = false;
        validity.renewed(renewal, response.sent());
        scheduleAll();
    }

    /**
     * Returns why the server refused a renewal; null if nothing is lost, since a lock without a timeout cannot be
     * renewed.
     */
    private @Nullable LossReason afterRefusal() {
        if (!validity.hasTimeout()) {
            return null;
        }
        if (leftNanos() <= 0) {
            return lossReason();
        }
        return isConnectionInDoubt ? LossReason.SESSION_LOST : LossReason.RELEASED;
    }

    private void renewLater(RuntimeException failure) {
        validity.renewalUnconfirmed();
        long delay = Math.min(
                locks.settings().retryDelay().toNanos(),
                validity.lockTimeout().dividedBy(RETRY_DIVISOR).toNanos());
        LdlmCallDispatcher.log(
                locks.settings(),
                System.Logger.Level.WARNING,
                () -> failure.getMessage() + "; tried again while time remains");
        scheduleRenewal(isRetriedAtOnce ? 0 : delay);
        isRetriedAtOnce = false;
    }

    // ------------------------------------------------------------------------------------------ loss

    /**
     * Handles the end of a connection. Usually the server then unlocks the locks of that connection. If this client
     * renews the lock, the next renewal shows whether the server kept it.
     */
    void connectionEnded(long ended) {
        synchronized (this) {
            if (state != State.HELD || connection != ended) {
                return;
            }
            if (isRenewedHere) {
                isConnectionInDoubt = true;
                isRetriedAtOnce = isRenewing;
                if (!isRenewing) {
                    scheduleRenewal(0);
                }
                return;
            }
            if (locks.settings().locksOutliveConnection()) {
                return;
            }
        }
        lose(LossReason.SESSION_LOST);
    }

    /** Adds a listener, which is notified once when the lock is lost, or now if it is lost already. */
    void onLost(Consumer<LossReason> listener) {
        LossReason reason;
        synchronized (this) {
            reason = loss;
            if (reason == null) {
                listeners.add(listener);
                return;
            }
        }
        notifyListener(listener, reason);
    }

    void lose(LossReason reason) {
        List<Consumer<LossReason>> toNotify;
        boolean isExpected;
        synchronized (this) {
            if (state != State.HELD) {
                return;
            }
            state = State.LOST;
            loss = reason;
            stopTimers();
            toNotify = List.copyOf(listeners);
            listeners.clear();
            isExpected = reason == LossReason.CLIENT_CLOSED || (reason == LossReason.EXPIRED && !isRenewedHere);
        }
        locks.forget(this);
        toNotify.forEach(listener -> notifyListener(listener, reason));
        notifyListener(why -> locks.settings().onLost().accept(lock, why), reason);
        LdlmCallDispatcher.log(
                locks.settings(),
                isExpected ? System.Logger.Level.DEBUG : System.Logger.Level.WARNING,
                () -> "the lock '" + key.name() + "' is lost: " + reason);
    }

    private void notifyListener(Consumer<LossReason> listener, LossReason reason) {
        UserCallbacks.run(locks.settings().executor(), () -> listener.accept(reason));
    }

    private synchronized LockLostException lost() {
        return new LockLostException(key.name(), Objects.requireNonNull(loss));
    }

    private void stopTimers() {
        if (renewalTimer != null) {
            renewalTimer.cancel();
        }
        if (expiryTimer != null) {
            expiryTimer.cancel();
        }
    }

    // ------------------------------------------------------------------------------------------ release

    /**
     * Unlocks at the server without waiting for a renewal. The future completes in a thread that must not be blocked.
     */
    CompletableFuture<Void> release() {
        CompletableFuture<Void> outcome;
        synchronized (this) {
            switch (state) {
                case RELEASING -> {
                    return release;
                }
                case RELEASED -> {
                    return CompletableFuture.failedFuture(LdlmLock.notLocked("unlock"));
                }
                case LOST -> {
                    // The server may still hold the lock, because the client's time ends earlier than the server's.
                    locks.unlockQuietly(key);
                    return CompletableFuture.failedFuture(lost());
                }
                default -> {
                    state = State.RELEASING;
                    stopTimers();
                    listeners.clear();
                    release = new CompletableFuture<>();
                    outcome = release;
                }
            }
        }
        locks.forget(this);
        locks.unlockAtServer(key).whenComplete((done, failure) -> released(outcome, failure));
        return outcome;
    }

    private void released(CompletableFuture<Void> outcome, @Nullable Throwable failure) {
        RuntimeException refused = failure == null ? null : LdlmLockOperations.unwrapped(failure);
        synchronized (this) {
            boolean hasResponse = refused == null
                    || (refused instanceof LdlmException known && known.code() != LdlmException.NO_CODE);
            state = hasResponse ? State.RELEASED : State.IN_DOUBT;
        }
        if (refused == null) {
            outcome.complete(null);
        } else {
            outcome.completeExceptionally(refused);
        }
    }
}
