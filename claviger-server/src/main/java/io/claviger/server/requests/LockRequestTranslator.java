package io.claviger.server.requests;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.claviger.engine.ClaimLookupResult;
import io.claviger.engine.Command;
import io.claviger.engine.Command.Renewing;
import io.claviger.engine.Command.Waiting;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.SessionKind;
import io.claviger.server.gate.Operation;
import io.claviger.server.requests.ApiCallOutcome.Status;
import io.claviger.spi.Validity;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * Translates one call into commands. Each call reads the state of its request, and then submits its commands together,
 * so that they share a log entry. Any of them can be refused or lost, and the next call continues from there.
 *
 * <p>A request uses two sessions, because a timed session lasts ten minutes at most, and a kept one loses its waiters at
 * a restart. Confined to the engine's thread. The calls of one request must not overlap.
 */
final class LockRequestTranslator {
    /** How long a waiter keeps its position after a call (H3). */
    static final long WAITER_TTL_NANOS = 45_000_000_000L;

    /** How long a grant waits for its client to collect it (H3). */
    static final long COLLECT_TIMEOUT_NANOS = 10_000_000_000L;

    /** The maximum number of holders in the response to a request for a busy lock. */
    private static final int MAX_HOLDERS = 100;

    /** How many attempts a call makes if the request changes concurrently. */
    private static final int MAX_ATTEMPTS = 4;

    /** Lets a renewal keep the length of the lease. */
    private static final long SAME_LEASE = 0;

    private final EngineClient engine;
    private final LockRequestKeys keys;
    private final DeletedRequestCache deleted;
    private final LongConsumer watch;
    private final Origin holding;
    private final Origin waiting;

    /** @param watch subscribes to a session. It is called before anything can happen that this call does not see */
    LockRequestTranslator(EngineClient engine, LockRequestKeys keys, DeletedRequestCache ended, LongConsumer watch) {
        this.engine = engine;
        this.keys = keys;
        this.deleted = ended;
        this.watch = watch;
        this.holding = Origin.unnumbered(keys.holding());
        this.waiting = Origin.unnumbered(keys.waiting());
    }

    /** Makes or repeats the request. */
    CompletionStage<ApiCallOutcome> put(LockRequestParameters parameters, boolean mayWait) {
        return deleted.contains(keys) ? completedStage(Status.RELEASED) : new PutCall(parameters, mayWait).start();
    }

    /** Restarts the lease. Never acquires (H4). */
    CompletionStage<ApiCallOutcome> renew() {
        return ifHeld(claim -> renew(claim, SAME_LEASE));
    }

    /** Restarts the lease with another length, but never lets it end earlier. Never acquires (H4). */
    CompletionStage<ApiCallOutcome> extend(long leaseNanos) {
        return ifHeld(claim -> renew(claim, Math.max(leaseNanos, claim.view().leaseLeftNanos())));
    }

    private CompletionStage<ApiCallOutcome> ifHeld(Function<ClaimLookupResult, CompletionStage<ApiCallOutcome>> then) {
        return read(state -> switch (state.stage()) {
            case HELD -> then.apply(state.claim());
            case QUEUED, READY, READY_REVOKED, PARKED -> completedStage(Status.NOT_HELD);
            case NONE, REVOKED, ENDED -> completedStage(describe(state));
        });
    }

    /** Returns the state of the request, and changes nothing. */
    CompletionStage<ApiCallOutcome> get() {
        return read(state -> completedStage(describe(state)));
    }

    /**
     * Releases or withdraws the request.
     *
     * @param unused whether no work was done under the grant, so that its minimum hold time does not count
     */
    CompletionStage<ApiCallOutcome> delete(boolean unused) {
        return read(state -> switch (state.stage()) {
                    case HELD, REVOKED ->
                        engine.submit(new Command.Release(holding, keys.grant(), unused))
                                .thenApply(reply -> reply instanceof Event.Released ? Status.DONE : failure(reply));
                    case QUEUED, READY, READY_REVOKED, PARKED -> withdraw(state);
                    case ENDED ->
                        unused || !wasCollected(state) ? endMinimumTime(state) : completedStage(describe(state));
                    case NONE -> completedStage(describe(state));
                })
                .thenApply(outcome -> {
                    if (outcome instanceof Status) {
                        deleted.add(keys, outcome == Status.DONE);
                    }
                    return outcome;
                });
    }

    /**
     * Ends the minimum hold time of a grant that has expired before its client collected it. No work was done under it.
     */
    CompletionStage<ApiCallOutcome> endUnusedMinimum() {
        return read(state -> state.stage() == LockRequestState.Stage.ENDED && !wasCollected(state)
                ? endMinimumTime(state)
                : completedStage(describe(state)));
    }

    private boolean wasCollected(LockRequestState state) {
        return state.claim().view().key().equals(keys.grant());
    }

    /** The grant has ended before, so the outcome is that of a request of which nothing is left. */
    private CompletionStage<ApiCallOutcome> endMinimumTime(LockRequestState state) {
        Command open = engine.open(keys.holding(), SessionKind.KEPT, 0, keys.grant(), "");
        CompletionStage<Event.Reply> opened = engine.submitBeyondLimits(open);
        CompletionStage<Event.Reply> released =
                engine.submit(new Command.Release(holding, state.claim().view().key(), true));
        engine.send(new Command.DetachSession(keys.holding(), 0));
        return EngineClient.inSession(opened, released)
                .thenApply(
                        reply -> failure(reply) instanceof ApiCallOutcome.Refused refused ? refused : describe(state));
    }

    private CompletionStage<ApiCallOutcome> withdraw(LockRequestState state) {
        engine.send(new Command.Withdraw(waiting, keys.waiter()));
        // A grant that crosses the withdrawal, or that was not collected, starts no minimum hold time (S9).
        OwnerKey key = state.claim().view().key();
        CompletionStage<Event.Reply> released = engine.submit(new Command.Release(waiting, key, true));
        engine.send(new Command.EndSession(waiting));
        return released.thenApply(
                reply -> failure(reply) instanceof ApiCallOutcome.Refused refused ? refused : Status.DONE);
    }

    private CompletionStage<ApiCallOutcome> read(Function<LockRequestState, CompletionStage<ApiCallOutcome>> then) {
        return engine.query(this::stateIn).thenCompose(then);
    }

    private LockRequestState stateIn(LockMachine machine) {
        LockRequestState state = LockRequestState.read(machine, keys);
        state.session().ifPresent(watch::accept);
        return state;
    }

    private ApiCallOutcome describe(LockRequestState state) {
        return switch (state.stage()) {
            case NONE, ENDED -> deleted.outcomeIfMissing(keys);
            case QUEUED, READY_REVOKED ->
                new ApiCallOutcome.Queued(state.claim().name(), false);
            case READY, PARKED -> new ApiCallOutcome.Queued(state.claim().name(), true);
            case REVOKED -> Status.REVOKED;
            case HELD -> {
                ClaimLookupResult claim = state.claim();
                long left = claim.view().leaseLeftNanos();
                yield left == 0 ? Status.LOST : held(claim.name(), claim.view().token(), claim.leaseNanos(), left);
            }
        };
    }

    private CompletionStage<ApiCallOutcome> renew(ClaimLookupResult claim, long leaseNanos) {
        return engine.submit(new Command.Renew(holding, keys.grant(), leaseNanos))
                .thenApply(reply -> reply instanceof Event.Renewed renewed
                        ? held(claim.name(), renewed.token(), renewed.leaseNanos(), renewed.leaseNanos())
                        : failure(reply));
    }

    private static ApiCallOutcome held(Event.Granted grant) {
        return held(grant.name(), grant.token(), grant.leaseNanos(), grant.leaseNanos());
    }

    private static ApiCallOutcome held(String name, long token, long leaseNanos, long leftNanos) {
        return new ApiCallOutcome.Held(name, token, Math.max(0, leftNanos - Validity.marginNanos(leaseNanos)));
    }

    /** Returns the outcome for a command that did not do what it should. */
    private static ApiCallOutcome failure(Event.Reply reply) {
        return reply instanceof Event.Rejected && !EngineClient.lacksSession(reply)
                ? new ApiCallOutcome.Refused(reply)
                : Status.LOST;
    }

    /** One {@code PUT} of the request. */
    private final class PutCall {
        private final LockRequestParameters parameters;
        private final boolean mayWait;
        private final LockRequestKeys.Secrets secrets;
        private int attempts;
        private boolean replacesSession;

        private record ObservedState(LockRequestState state, boolean hasOtherParameters, boolean isBusy) {}

        PutCall(LockRequestParameters parameters, boolean mayWait) {
            this.parameters = parameters;
            this.mayWait = mayWait;
            this.secrets = keys.secrets(parameters);
        }

        CompletionStage<ApiCallOutcome> start() {
            if (++attempts > MAX_ATTEMPTS) {
                return completedStage(Status.TIMED_OUT);
            }
            return engine.query(this::observe).thenCompose(this::proceed);
        }

        private ObservedState observe(LockMachine machine) {
            boolean busy = machine.lock(parameters.name(), 0, 0)
                    .filter(lock -> lock.waiting() > 0 || lock.available() < parameters.permits())
                    .isPresent();
            return new ObservedState(
                    stateIn(machine), LockRequestState.hasOtherParameters(machine, keys, secrets), busy);
        }

        private CompletionStage<ApiCallOutcome> proceed(ObservedState observed) {
            LockRequestState state = observed.state();
            // A parked or ended grant has no session that knows its parameters.
            if (observed.hasOtherParameters()
                    || (state.found() != null && !state.claim().name().equals(parameters.name()))) {
                return completedStage(Status.OTHER_PARAMETERS);
            }
            return switch (state.stage()) {
                case HELD -> renew(state.claim(), SAME_LEASE);
                case REVOKED, ENDED -> completedStage(describe(state));
                case NONE -> ifAllowed(state, () -> begin(state, observed.isBusy()));
                case QUEUED -> ifAllowed(state, () -> keepPosition(state));
                case READY -> ifAllowed(state, this::collect);
                case PARKED -> ifAllowed(state, this::adopt);
                case READY_REVOKED ->
                    engine.submit(new Command.Release(waiting, keys.waiter(), true))
                            .thenCompose(confirmed -> start());
            };
        }

        /** Only a holder continues without the role (A4). A waiter that has lost it leaves the queue (A3). */
        private CompletionStage<ApiCallOutcome> ifAllowed(
                LockRequestState state, Supplier<CompletionStage<ApiCallOutcome>> step) {
            Optional<ApiCallOutcome> denial = engine.denial(Operation.LOCK, parameters.name());
            if (denial.isEmpty()) {
                return step.get();
            }
            return state.found() == null
                    ? completedStage(denial.get())
                    : withdraw(state).thenApply(withdrawn -> denial.get());
        }

        private CompletionStage<ApiCallOutcome> begin(LockRequestState state, boolean isBusy) {
            replacesSession = state.hasWaitingSession();
            if (replacesSession) {
                // The request has not collected its grant in time. Its new session replaces this one in the limits.
                engine.send(new Command.EndSession(waiting));
            }
            return mayWait && isBusy ? enqueue() : tryAcquire();
        }

        private CompletionStage<ApiCallOutcome> keepPosition(LockRequestState state) {
            // The sequencer delays this renewal. If it comes too late, a notice reports that the session has ended.
            engine.send(new Command.RenewSession(waiting));
            return completedStage(describe(state));
        }

        /** Takes the lock if it is free. */
        private CompletionStage<ApiCallOutcome> tryAcquire() {
            CompletionStage<Event.Reply> opened = open(holdingSession());
            return detach(opened, engine.submit(acquire(holding, keys.grant(), parameters.ttlNanos(), Waiting.NEVER)))
                    .thenCompose(reply -> {
                        if (reply instanceof Event.Granted grant) {
                            return completedStage(held(grant));
                        }
                        if (reply instanceof Event.NotGranted) {
                            return mayWait ? enqueue() : busy();
                        }
                        return refuseOrRetry(reply);
                    });
        }

        private CompletionStage<ApiCallOutcome> busy() {
            return engine.query(machine ->
                    new ApiCallOutcome.Busy(parameters.name(), machine.lock(parameters.name(), MAX_HOLDERS, 0)));
        }

        private CompletionStage<ApiCallOutcome> enqueue() {
            CompletionStage<Event.Reply> opened = open(engine.open(
                    keys.waiting(), SessionKind.TIMED, WAITER_TTL_NANOS, secrets.waiting(), parameters.label()));
            // Notices from before the opening concern an earlier session.
            CompletionStage<Event.Reply> watched = opened.thenApply(reply -> {
                watch.accept(keys.waiting());
                return reply;
            });
            return EngineClient.inSession(
                            watched,
                            engine.submit(acquire(waiting, keys.waiter(), COLLECT_TIMEOUT_NANOS, Waiting.QUEUE)))
                    .thenCompose(reply -> {
                        if (reply instanceof Event.Queued) {
                            return completedStage(new ApiCallOutcome.Queued(parameters.name(), false));
                        }
                        if (reply instanceof Event.Granted) {
                            // The call has not waited yet, so its client is as likely to be there as for a free lock.
                            return collect();
                        }
                        return engine.submit(new Command.EndSession(waiting))
                                .thenCompose(ended -> refuseOrRetry(reply));
                    });
        }

        /**
         * Moves the grant of the waiter into the session of a holder, where it gets its full lease. If the hand-off is
         * refused, the lock goes to the next waiter.
         */
        private CompletionStage<ApiCallOutcome> collect() {
            CompletionStage<Event.Reply> parked =
                    engine.submit(new Command.HandOff(waiting, keys.waiter(), keys.ticket(), COLLECT_TIMEOUT_NANOS));
            if (parameters.minimumNanos() > 0) {
                engine.send(new Command.Release(waiting, keys.waiter(), true));
            }
            return parked.thenCombine(adoption(), (first, second) -> first instanceof Event.HandedOff ? second : first)
                    .thenCompose(this::adopted);
        }

        private CompletionStage<ApiCallOutcome> adopt() {
            return adoption().thenCompose(this::adopted);
        }

        /** The grant and its session count in the limits already. Otherwise no waiter at a limit could collect. */
        private CompletionStage<Event.Reply> adoption() {
            engine.send(new Command.EndSession(waiting));
            CompletionStage<Event.Reply> opened = engine.submitBeyondLimits(holdingSession());
            return detach(
                    opened,
                    engine.submitBeyondLimits(new Command.Adopt(
                            holding,
                            keys.ticket(),
                            keys.grant(),
                            parameters.ttlNanos(),
                            Renewing.BY_KEY,
                            parameters.actor())));
        }

        private CompletionStage<ApiCallOutcome> adopted(Event.Reply reply) {
            return reply instanceof Event.Granted grant ? completedStage(held(grant)) : refuseOrRetry(reply);
        }

        private CompletionStage<Event.Reply> open(Command open) {
            return replacesSession ? engine.submitBeyondLimits(open) : engine.submit(open);
        }

        private Command holdingSession() {
            return engine.open(keys.holding(), SessionKind.KEPT, 0, secrets.holding(), parameters.label());
        }

        /** Returns the reply to a command in the session of the holder, when that session has ended or has its grant. */
        private CompletionStage<Event.Reply> detach(
                CompletionStage<Event.Reply> opened, CompletionStage<Event.Reply> reply) {
            return EngineClient.inSession(opened, reply)
                    .thenCombine(engine.submit(new Command.DetachSession(keys.holding(), 0)), (same, detached) -> same);
        }

        /** Retries if a grant or a session has expired since it was read. */
        private CompletionStage<ApiCallOutcome> refuseOrRetry(Event.Reply reply) {
            return reply instanceof Event.NotHeld || EngineClient.lacksSession(reply)
                    ? start()
                    : completedStage(new ApiCallOutcome.Refused(reply));
        }

        private Command acquire(Origin origin, OwnerKey key, long leaseNanos, Waiting waits) {
            return new Command.Acquire(
                    origin,
                    parameters.name(),
                    key,
                    parameters.permits(),
                    parameters.capacity(),
                    leaseNanos,
                    waits,
                    Renewing.BY_KEY,
                    parameters.actor(),
                    parameters.minimumNanos());
        }
    }
}
