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
 * A lock that this client holds. Renews the lock, counts its validity, and tells listeners if it is lost. A holding
 * begins with the grant and ends once, by release or loss. Thread-safe.
 */
final class Holding {
    /**
     * A renewal without a response is repeated after a tenth of the lock timeout, or after the retry delay if that is
     * shorter.
     */
    private static final int RETRY_PART = 10;

    /** How long the renewal after the end of a connection may take: 3 s, in which a cluster elects its leader. */
    private static final long DOUBT_NANOS = 3_000_000_000L;

    /** Means that the connection that locked the lock is unknown. */
    private static final long NO_CONNECTION = 0;

    private enum State {
        HELD,
        RELEASING,
        /** The release got no response. The user may try again. */
        IN_DOUBT,
        RELEASED,
        LOST
    }

    private final LdlmLocks locks;
    private final LockKey key;
    private final long token;
    private volatile LdlmLock lock;

    /** This object guards all fields below. */
    private final List<Consumer<LossReason>> listeners = new ArrayList<>(1);

    private final HeldTime held;
    private final Set<Renewal> renewals = new HashSet<>();
    private State state = State.HELD;

    private long connection = NO_CONNECTION;
    private boolean isRenewedHere;
    private boolean isRenewing;
    private boolean isConnectionInDoubt;
    private boolean isRetriedAtOnce;
    private @Nullable Timer next;
    private @Nullable Timer end;
    private @Nullable LossReason loss;
    private CompletableFuture<Void> release = new CompletableFuture<>();

    Holding(LdlmLocks locks, LockKey key, long token) {
        this.locks = locks;
        this.key = key;
        this.token = token;
        this.held = new HeldTime(locks.time());
        this.lock = new LdlmLock(key.name(), this);
    }

    /** Sets the lock object that the user gets. Called before {@link #begin}. */
    void belongsTo(LdlmLock owner) {
        lock = owner;
    }

    LdlmLock lock() {
        return lock;
    }

    LockKey key() {
        return key;
    }

    Executor executor() {
        return locks.settings().executor();
    }

    OptionalLong token() {
        return token == 0 ? OptionalLong.empty() : OptionalLong.of(token);
    }

    /** Begins with a lock that was requested at the given moment and granted over the given connection. */
    synchronized void begin(Duration timeout, SendTime since, long over) {
        isRenewedHere = locks.settings().autoRenewLocks() && !timeout.isZero();
        connection = over;
        held.begin(timeout, since);
        scheduleAll();
    }

    /** Restarts the time after {@link LdlmClient#renew} for a key that this client did not lock itself. */
    synchronized void renewedFor(Duration timeout, SendTime since) {
        if (state == State.HELD) {
            held.begin(timeout, since);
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
        return Math.min(held.leftNanos(), untilSilentNanos());
    }

    private long untilSilentNanos() {
        return dependsOnProbes()
                ? held.untilSilentNanos(locks.probes().lastContact(connection, held.base()))
                : Long.MAX_VALUE;
    }

    private boolean dependsOnProbes() {
        return locks.endsWithConnection(token) && held.outlastsSilence();
    }

    private LossReason overdue() {
        return held.leftNanos() > 0 ? LossReason.SERVER_UNREACHABLE : held.overdue();
    }

    private void scheduleAll() {
        if (dependsOnProbes()) {
            locks.probes().watch(key);
        }
        if (held.hasTimeout() || dependsOnProbes()) {
            scheduleEnd();
        }
        if (isRenewedHere) {
            scheduleNext(held.untilRenewalNanos(locks.settings().renewalRule()));
        }
    }

    private void scheduleEnd() {
        if (end != null) {
            end.cancel();
        }
        end = locks.time().schedule(this::endIfOver, leftNanos());
    }

    private void endIfOver() {
        LossReason reason;
        boolean endsByItself;
        synchronized (this) {
            if (state != State.HELD) {
                return;
            }
            if (leftNanos() > 0) {
                scheduleEnd();
                return;
            }
            reason = overdue();
            endsByItself = held.hasTimeout();
        }
        lose(reason);
        if (!endsByItself) {
            // A server that was only paused would keep the lock for as long as the connection lives.
            locks.unlockQuietly(key);
        }
    }

    // ------------------------------------------------------------------------------------------ renewals

    private void scheduleNext(long delayNanos) {
        if (next != null) {
            next.cancel();
        }
        next = locks.time().schedule(this::renewInBackground, Math.max(0, delayNanos));
    }

    private void renewInBackground() {
        Duration timeout;
        Duration deadline;
        synchronized (this) {
            if (state != State.HELD || isRenewing) {
                return;
            }
            isRenewing = true;
            timeout = held.wantedTimeout();
            long third = RenewalRule.EVERY_THIRD.interval(held.lockTimeout()).toNanos();
            long limit = isPerhapsFree() ? Math.min(third, DOUBT_NANOS) : third;
            deadline = Duration.ofNanos(Math.max(1, Math.min(limit, leftNanos())));
        }
        // The call has no retries of its own: {@link #renewLater} repeats the renewal while time remains.
        send(new Renewal(Renewal.By.TIMER, timeout), Rpc.renew(key, timeout, Optional.of(deadline), 0));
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
        return send(new Renewal(Renewal.By.USER, timeout), locks.renewal(key, timeout));
    }

    private CompletableFuture<Void> send(Renewal renewal, Rpc<RenewRequest, LockResponse> rpc) {
        synchronized (this) {
            renewals.forEach(Renewal::overlap);
            if (!renewals.isEmpty()) {
                renewal.overlap();
            }
            renewals.add(renewal);
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        locks.calls().start(rpc).whenComplete((reply, failure) -> {
            RuntimeException refused =
                    failure != null ? LdlmLocks.unwrapped(failure) : LdlmLocks.refusal(reply.message());
            ended(renewal, reply, refused);
            if (refused == null) {
                done.complete(null);
            } else {
                done.completeExceptionally(refused);
            }
        });
        return done;
    }

    private void ended(Renewal renewal, @Nullable Reply<LockResponse> reply, @Nullable RuntimeException refused) {
        LossReason lost = null;
        synchronized (this) {
            renewals.remove(renewal);
            if (renewal.by() == Renewal.By.TIMER) {
                isRenewing = false;
            }
            if (state != State.HELD) {
                return;
            }
            if (refused == null) {
                confirmed(renewal, Objects.requireNonNull(reply));
            } else if (refused instanceof LdlmException known && known.code() != LdlmException.NO_CODE) {
                lost = afterRefusal();
            } else if (renewal.by() == Renewal.By.TIMER && isPerhapsFree() && !isRetriedAtOnce) {
                lost = LossReason.SESSION_LOST;
            } else if (renewal.by() == Renewal.By.TIMER) {
                renewLater(refused);
            }
        }
        if (lost != null) {
            lose(lost);
        }
    }

    /** Returns whether the server may have freed the lock with its connection, for example when a follower was killed. */
    private boolean isPerhapsFree() {
        return isConnectionInDoubt && locks.endsWithConnection(token);
    }

    private void confirmed(Renewal renewal, Reply<LockResponse> reply) {
        connection = connection == NO_CONNECTION ? NO_CONNECTION : reply.connection();
        isConnectionInDoubt = false;
        isRetriedAtOnce = false;
        held.renewed(renewal, reply.sent());
        scheduleAll();
    }

    /**
     * Returns why the server refused a renewal; null if nothing is lost, since a lock without a timeout cannot be
     * renewed.
     */
    private @Nullable LossReason afterRefusal() {
        if (!held.hasTimeout()) {
            return null;
        }
        if (leftNanos() <= 0) {
            return overdue();
        }
        return isConnectionInDoubt ? LossReason.SESSION_LOST : LossReason.RELEASED;
    }

    private void renewLater(RuntimeException failure) {
        held.unanswered();
        long delay = Math.min(
                locks.settings().retryDelay().toNanos(),
                held.lockTimeout().dividedBy(RETRY_PART).toNanos());
        LdlmCalls.log(
                locks.settings(),
                System.Logger.Level.WARNING,
                () -> failure.getMessage() + "; tried again while time remains");
        scheduleNext(isRetriedAtOnce ? 0 : delay);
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
                    scheduleNext(0);
                }
                return;
            }
            if (locks.settings().locksOutliveConnection()) {
                return;
            }
        }
        lose(LossReason.SESSION_LOST);
    }

    /** Adds a listener, which is told once when the lock is lost, or now if it is lost already. */
    void onLost(Consumer<LossReason> listener) {
        LossReason reason;
        synchronized (this) {
            reason = loss;
            if (reason == null) {
                listeners.add(listener);
                return;
            }
        }
        tell(listener, reason);
    }

    void lose(LossReason reason) {
        List<Consumer<LossReason>> told;
        boolean isExpected;
        synchronized (this) {
            if (state != State.HELD) {
                return;
            }
            state = State.LOST;
            loss = reason;
            stopTimers();
            told = List.copyOf(listeners);
            listeners.clear();
            isExpected = reason == LossReason.CLIENT_CLOSED || (reason == LossReason.EXPIRED && !isRenewedHere);
        }
        locks.forget(this);
        told.forEach(listener -> tell(listener, reason));
        tell(why -> locks.settings().onLost().accept(lock, why), reason);
        LdlmCalls.log(
                locks.settings(),
                isExpected ? System.Logger.Level.DEBUG : System.Logger.Level.WARNING,
                () -> "the lock '" + key.name() + "' is lost: " + reason);
    }

    private void tell(Consumer<LossReason> listener, LossReason reason) {
        UserCallbacks.run(locks.settings().executor(), () -> listener.accept(reason));
    }

    private synchronized LockLostException lost() {
        return new LockLostException(key.name(), Objects.requireNonNull(loss));
    }

    private void stopTimers() {
        if (next != null) {
            next.cancel();
        }
        if (end != null) {
            end.cancel();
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
        RuntimeException refused = failure == null ? null : LdlmLocks.unwrapped(failure);
        synchronized (this) {
            boolean isAnswered = refused == null
                    || (refused instanceof LdlmException known && known.code() != LdlmException.NO_CODE);
            state = isAnswered ? State.RELEASED : State.IN_DOUBT;
        }
        if (refused == null) {
            outcome.complete(null);
        } else {
            outcome.completeExceptionally(refused);
        }
    }
}
