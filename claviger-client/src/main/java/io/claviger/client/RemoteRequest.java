package io.claviger.client;

import io.claviger.ClavigerException;
import io.claviger.IndeterminateException;
import io.claviger.Lease;
import io.claviger.LossReason;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.backend.EngineErrorTranslator;
import io.claviger.client.PendingRequest.Cause;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.Rejection;
import io.claviger.spi.AcquireRequest;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A request for a grant, until it is granted or given up. It survives connections and sessions. On a new connection it is sent again under
 * its key, in a new session under a new key, because the server may still have the old session with the old key.
 *
 * <p>The state changes under this object's monitor. Calls to the session and to user code happen outside the monitor.
 */
final class RemoteRequest implements ClaimHandle {
    /**
     * After the timeout, how long the server may take to confirm the withdrawal. Then the caller gets an {@link IndeterminateException}.
     */
    private static final long WITHDRAWAL_NANOS = 1_000_000_000L;

    private enum State {
        WAITING,
        GRANTED,
        /** Withdrawn, refused, or not granted within the timeout. */
        ENDED
    }

    private final ClaimContext context;
    private final Outbox outbox;
    private final long number;
    private final AcquireRequest request;
    private final LeaseTime leaseTime;
    private final CompletableFuture<Optional<Lease>> outcome;

    /** Whether the request has waited, in a queue or for the end of a pause. It then outlasts a failover (P7). */
    private volatile boolean waiter;

    /** All fields below are guarded by this. */
    private State state = State.WAITING;

    private OwnerKey key = Keys.next();
    private @Nullable PendingRequest ask;
    private boolean queued;

    /** Whether the timeout has passed. */
    private boolean tooLate;

    /** Whether the server has not answered the withdrawal yet. Until then, notifications of earlier grants are ignored. */
    private boolean withdrawing;

    /** The token of the grant; 0 = not granted yet. */
    private long token;

    private TimeSource.@Nullable Timer timer;

    RemoteRequest(ClaimContext context, long number, AcquireRequest request) {
        this.context = context;
        this.outbox = context.outbox();
        this.number = number;
        this.request = request;
        this.leaseTime = new LeaseTime(request, context.time(), context.heartbeats());
        this.outcome = outbox.newFuture();
        outcome.whenComplete((lease, failure) -> {
            if (outcome.isCancelled()) {
                cancelled();
            }
        });
    }

    @Override
    public long number() {
        return number;
    }

    @Override
    public boolean isHeld() {
        return false;
    }

    @Override
    public boolean isRequest() {
        return true;
    }

    CompletableFuture<Optional<Lease>> outcome() {
        return outcome;
    }

    // ------------------------------------------------------------------------------------------ sending

    /** Sends the request. */
    void ask() {
        begin(this::askServer);
        Duration forTry = context.settings().connectTimeout();
        request.waitLimit()
                .ifPresent(limit -> setTimer(this::limitPassed, (request.isTry() ? forTry : limit).toNanos()));
    }

    /** Asks the server for the grant that was handed off. */
    void adopt(OwnerKey ticket) {
        begin(() -> submit(request.toAdoption(Origin.NONE, ticket, key)));
        setTimer(this::adoptionOverdue, context.settings().connectTimeout().toNanos());
    }

    private void begin(Runnable first) {
        // Registered before the request is sent, because the notification of a grant may arrive before the response.
        context.claims().remember(key, this);
        leaseTime.begin();
        if (context.claims().isClosed()) {
            clientClosed();
        } else {
            first.run();
        }
    }

    private void askServer() {
        submit(request.toCommand(Origin.NONE, key));
    }

    private void submit(Command command) {
        PendingRequest fresh;
        synchronized (this) {
            fresh = new PendingRequest(command, new AskedFor(key, queued), outbox.now());
            // Set before the request is sent, because its response may arrive before the call returns.
            ask = fresh;
        }
        outbox.submit(fresh);
    }

    /** Receives the response to a request that was sent under a certain key. */
    private final class AskedFor implements PendingRequest.CommandAnswer {
        private final OwnerKey asked;

        /** Whether the request was sent before. Then the start of the grant's validity is unknown. */
        private final boolean again;

        AskedFor(OwnerKey asked, boolean again) {
            this.asked = asked;
            this.again = again;
        }

        @Override
        public void answered(Event event, SendTime sent) {
            if (isExpected(asked, event)) {
                RemoteRequest.this.answered(event, again ? null : sent);
            } else if (event instanceof Event.Queued || event instanceof Event.Granted) {
                // The request ended before this response arrived. Its claim must not stay at the server (L5, S9).
                withdraw(asked, () -> {});
            }
        }

        @Override
        public void failed(PendingRequest.Failure failure) {
            if (failure.cause() != Cause.SESSION_OVER) {
                unanswered(failure);
            }
        }

        @Override
        public boolean outlasts(long unsentNanos, boolean paused) {
            if (paused && !request.isTry()) {
                waiter = true;
            }
            return waiter
                    && !outcome.isDone()
                    && (paused || unsentNanos < context.connector().failoverNanos());
        }

        @Override
        public boolean isQueued() {
            return again && !outcome.isDone();
        }
    }

    @Override
    public void askIfQueued() {
        boolean again;
        synchronized (this) {
            // The session itself repeats an acquire or a withdrawal that is not answered yet.
            again = state == State.WAITING && queued && token == 0 && !tooLate && ask != null && ask.over;
        }
        if (again) {
            askServer();
        }
    }

    /**
     * Sends the request again under a new key, after the claim under the old key has ended. If the timeout has passed, the request ends
     * instead, because its withdrawal names the old key.
     */
    private void askAnew() {
        OwnerKey old;
        boolean again;
        synchronized (this) {
            if (state != State.WAITING) {
                return;
            }
            old = key;
            again = !tooLate;
            if (again) {
                context.claims().forget(key);
                key = Keys.next();
                queued = false;
                token = 0;
                leaseTime.restart(null);
                context.claims().remember(key, this);
            }
        }
        if (request.options().atLeast().isPresent()) {
            // The old key may have been granted and lost. Its minimum time would then block all clients, including this
            // one.
            outbox.giveBack(old);
        }
        if (again) {
            askServer();
        } else {
            giveUp(() -> outcome.complete(Optional.empty()));
        }
    }

    // ------------------------------------------------------------------------------------------ answers, on the loop

    private void answered(Event event, @Nullable SendTime sent) {
        if (event instanceof Event.Granted granted) {
            granted(granted.token(), sent);
        } else if (event instanceof Event.Queued) {
            waiter = true;
            synchronized (this) {
                queued = true;
            }
        } else if (event instanceof Event.NotGranted) {
            giveUp(() -> outcome.complete(Optional.empty()));
        } else if (event instanceof Event.Rejected rejected && rejected.reason() == Rejection.UNKNOWN_SESSION) {
            // The notification of the session's end follows. Then the request is sent again in the next session.
            return;
        } else if (event instanceof Event.Rejected || event instanceof Event.Deadlock) {
            fail(EngineErrorTranslator.of(request, (Event.Reply) event));
        } else {
            notHeld();
        }
    }

    /** Handles the response that the grant, or the handed-off grant, does not exist any more. */
    private void notHeld() {
        if (isAdoption()) {
            fail(new RejectedException("the handed-off lease on '" + request.name()
                    + "' cannot be adopted: somebody else adopted it, or its time has passed"));
        } else {
            askAnew();
        }
    }

    private synchronized boolean isAdoption() {
        return ask != null && ask.command instanceof Command.Adopt;
    }

    @Override
    public void granted(long granted, @Nullable SendTime sent) {
        boolean stale;
        synchronized (this) {
            if (token != 0 || state != State.WAITING || withdrawing) {
                return;
            }
            token = granted;
            leaseTime.restart(sent);
            stale = leaseTime.isStale();
        }
        if (stale) {
            renewFirst();
        } else {
            hold();
        }
    }

    /** Renews the grant before the caller gets it, because too much of its validity has already passed. */
    private void renewFirst() {
        outbox.heartbeat();
        outbox.submit(new Command.Renew(Origin.NONE, key(), 0), new PendingRequest.CommandAnswer() {
            @Override
            public void answered(Event event, SendTime sent) {
                if (event instanceof Event.Renewed) {
                    leaseTime.restart(sent);
                    if (leaseTime.leftNanos() > 0) {
                        hold();
                    } else {
                        // This process was suspended before it could handle the response.
                        renewFirst();
                    }
                } else {
                    notHeld();
                }
            }

            @Override
            public void failed(PendingRequest.Failure failure) {
                if (failure.cause() != Cause.SESSION_OVER) {
                    unanswered(failure);
                }
            }
        });
    }

    /** Turns the request into a lease and completes the caller's future. */
    private void hold() {
        RemoteGrant grant;
        synchronized (this) {
            if (state != State.WAITING || token == 0 || withdrawing) {
                return;
            }
            grant = new RemoteGrant(context, number, request, leaseTime, key, token);
            state = State.GRANTED;
            cancelTimer();
            context.claims().remember(key, grant);
        }
        Lease lease = grant.begin();
        if (!outcome.complete(Optional.of(lease))) {
            // The caller cancelled the request while the grant was on its way (S9).
            lease.closeUnused();
        }
    }

    // ------------------------------------------------------------------------------------------ the end

    /** Withdraws a cancelled request. If it was already granted, the grant is released (S9). */
    private void cancelled() {
        StackReserve.check();
        if (end() && !takeBack()) {
            withdraw(key(), () -> {});
        }
    }

    /** Removes the request from the send queue. Returns false if it was ever sent, or can still be sent. Then it must be withdrawn. */
    private boolean takeBack() {
        PendingRequest asked;
        synchronized (this) {
            asked = queued ? null : ask;
        }
        return asked != null && outbox.takeBack(asked);
    }

    /** Ends the wait at its limit. The caller gets "not granted" only if the server had not granted before the withdrawal (L5, S9). */
    private void limitPassed() {
        synchronized (this) {
            if (state != State.WAITING) {
                return;
            }
            tooLate = true;
            withdrawing = true;
        }
        // With a connection, even an unsent request stays queued: only the server can say that the lock is taken.
        if ((request.isTry() || !outbox.isReady()) && takeBack()) {
            failUnsent(outbox.trouble());
            return;
        }
        setTimer(this::withdrawalOverdue, WITHDRAWAL_NANOS);
        withdraw(key(), () -> giveUp(() -> outcome.complete(Optional.empty())));
    }

    private void withdraw(OwnerKey withdrawn, Runnable done) {
        outbox.submit(new Command.Withdraw(Origin.NONE, withdrawn), new PendingRequest.CommandAnswer() {
            @Override
            public void answered(Event event, SendTime sent) {
                if (!(event instanceof Event.Granted granted)) {
                    done.run();
                } else if (isExpected(withdrawn, event)) {
                    synchronized (RemoteRequest.this) {
                        withdrawing = false;
                        token = 0;
                    }
                    granted(granted.token(), null);
                } else {
                    // For an adopted grant the minimum time counts, because the earlier holder has used the grant.
                    outbox.submit(new Command.Release(Origin.NONE, withdrawn, !isAdoption()), PendingRequest.IGNORED);
                }
            }

            @Override
            public void failed(PendingRequest.Failure failure) {
                // A grant ends with its session, but its minimum time does not.
                if (failure.cause() == Cause.SESSION_OVER
                        && request.options().atLeast().isPresent()) {
                    outbox.giveBack(withdrawn);
                }
            }
        });
    }

    private void failUnsent(String why) {
        fail(new UnavailableException("'" + request.name() + "' was not asked for: " + why));
    }

    private void withdrawalOverdue() {
        if (takeBack()) {
            failUnsent("the server has not answered earlier requests");
            return;
        }
        fail(new IndeterminateException("'" + request.name()
                + "' was perhaps granted for a moment: the server did not confirm the end of the wait within 1 s. "
                + "What it granted ends by itself"));
        withdraw(key(), () -> {});
    }

    private void adoptionOverdue() {
        String what = "the handed-off lease on '" + request.name() + "' was ";
        if (takeBack()) {
            fail(new UnavailableException(what + "not adopted: " + outbox.trouble()));
        } else if (isWaiting()) {
            fail(new IndeterminateException(
                    what + "perhaps adopted: the server did not answer. It is released as soon as it does"));
            withdraw(key(), () -> {});
        }
    }

    private synchronized boolean isWaiting() {
        return state == State.WAITING;
    }

    /**
     * Returns whether a response belongs to this waiting request, or to the grant that it became. The response that the request waits may
     * come after the grant.
     */
    private synchronized boolean isExpected(OwnerKey asked, Event event) {
        boolean known =
                event instanceof Event.Queued || (event instanceof Event.Granted granted && token == granted.token());
        return key.equals(asked) && (state == State.WAITING || (state == State.GRANTED && known));
    }

    private synchronized OwnerKey key() {
        return key;
    }

    private void fail(ClavigerException failure) {
        giveUp(() -> outcome.completeExceptionally(failure));
    }

    private void giveUp(Runnable tell) {
        if (end()) {
            tell.run();
        }
    }

    /** Ends the request. Returns false if it has already ended. */
    private boolean end() {
        OwnerKey old;
        synchronized (this) {
            if (state != State.WAITING) {
                return false;
            }
            state = State.ENDED;
            cancelTimer();
            old = key;
        }
        context.claims().forget(old);
        leaseTime.end();
        return true;
    }

    @Override
    public void dismissed(String denial) {
        fail(EngineErrorTranslator.notAllowed(denial));
    }

    /** Does nothing. If a grant is lost before the caller gets it, this request is sent again. */
    @Override
    public void lose(LossReason reason) {}

    @Override
    public void sessionOver(LossReason reason) {
        boolean waits;
        synchronized (this) {
            // A request that was never sent moves to the next session unchanged.
            waits = state == State.WAITING && ask != null && ask.over;
        }
        if (!waits) {
            return;
        }
        if (isAdoption()) {
            adoptionOverdue();
        } else {
            askAnew();
        }
    }

    @Override
    public void unreachable(PendingRequest.Failure failure) {
        if (!waiter || context.connector().failoverNanos() == 0) {
            unanswered(failure);
        }
    }

    /** Fails the request. If the server may know the request, it is also withdrawn, so that it does not stay in the queue there. */
    private void unanswered(PendingRequest.Failure failure) {
        boolean known;
        synchronized (this) {
            if (state != State.WAITING) {
                return;
            }
            known = queued || token != 0;
        }
        if (!takeBack() && (known || failure.sent())) {
            withdraw(key(), () -> {});
        }
        String what = "'" + request.name() + "': " + failure.message();
        if (failure.cause() == Cause.CLOSED || failure.cause() == Cause.REFUSED) {
            fail(new RejectedException(failure.message()));
        } else if (failure.sent()) {
            fail(new IndeterminateException(what));
        } else {
            fail(new UnavailableException(what));
        }
    }

    @Override
    public void clientClosed() {
        fail(new RejectedException("the client is closed"));
    }

    /**
     * Sets the timer on the loop. A virtual thread could lose its carrier thread while it holds the lock of the timers, and the loop would
     * wait for it.
     */
    private void setTimer(Runnable task, long delayNanos) {
        context.connector().execute(() -> {
            synchronized (this) {
                if (state == State.WAITING) {
                    cancelTimer();
                    timer = context.time().schedule(() -> context.connector().execute(task), delayNanos);
                }
            }
        });
    }

    private void cancelTimer() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }
}
