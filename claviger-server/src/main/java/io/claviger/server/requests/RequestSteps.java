package io.claviger.server.requests;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.claviger.engine.Command;
import io.claviger.engine.Command.Renewing;
import io.claviger.engine.Command.Waiting;
import io.claviger.engine.Event;
import io.claviger.engine.ClaimLookupResult;
import io.claviger.engine.LockMachine;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.SessionKind;
import io.claviger.server.gate.Operation;
import io.claviger.server.requests.Outcome.Plain;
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
final class RequestSteps {
    /** How long a waiter keeps its place after a call (H3). */
    static final long PLACE_NANOS = 45_000_000_000L;

    /** How long a grant waits for its client to collect it (H3). */
    static final long OFFER_NANOS = 10_000_000_000L;

    /** The most holders in the answer to a request for a busy lock. */
    private static final int MAX_HOLDERS = 100;

    /** How often a call starts anew because the request changed under it. */
    private static final int MAX_ROUNDS = 4;

    private final Engine engine;
    private final RequestKeys keys;
    private final EndedRequests ended;
    private final LongConsumer watch;
    private final Origin holding;
    private final Origin waiting;

    /** @param watch subscribes to a session. It is called before anything can happen that this call does not see */
    RequestSteps(Engine engine, RequestKeys keys, EndedRequests ended, LongConsumer watch) {
        this.engine = engine;
        this.keys = keys;
        this.ended = ended;
        this.watch = watch;
        this.holding = Origin.unnumbered(keys.holding());
        this.waiting = Origin.unnumbered(keys.waiting());
    }

    /** Makes or repeats the request. */
    CompletionStage<Outcome> put(Terms terms, boolean mayWait) {
        return ended.contains(keys) ? completedStage(Plain.RELEASED) : new Put(terms, mayWait).start();
    }

    /** Restarts the lease. Never acquires (H4). */
    CompletionStage<Outcome> renew() {
        return read(state -> switch (state.stage()) {
            case HELD -> renew(state.claim());
            case QUEUED, READY, READY_REVOKED, PARKED -> completedStage(Plain.NOT_HELD);
            case NONE, REVOKED, ENDED -> completedStage(describe(state));
        });
    }

    /** Returns the state of the request, and changes nothing. */
    CompletionStage<Outcome> get() {
        return read(state -> completedStage(describe(state)));
    }

    /**
     * Releases or withdraws the request.
     *
     * @param unused whether no work was done under the grant, so that its minimum time does not count
     */
    CompletionStage<Outcome> delete(boolean unused) {
        return read(state -> switch (state.stage()) {
                    case HELD, REVOKED ->
                        engine.submit(new Command.Release(holding, keys.grant(), unused))
                                .thenApply(reply -> reply instanceof Event.Released ? Plain.DONE : failure(reply));
                    case QUEUED, READY, READY_REVOKED, PARKED -> withdraw(state);
                    case ENDED ->
                        unused || !wasCollected(state) ? endMinimumTime(state) : completedStage(describe(state));
                    case NONE -> completedStage(describe(state));
                })
                .thenApply(outcome -> {
                    if (outcome instanceof Plain) {
                        ended.add(keys, outcome == Plain.DONE);
                    }
                    return outcome;
                });
    }

    /** Ends the minimum time of a grant that has expired before its client collected it. No work was done under it. */
    CompletionStage<Outcome> endUnusedMinimum() {
        return read(state -> state.stage() == RequestState.Stage.ENDED && !wasCollected(state)
                ? endMinimumTime(state)
                : completedStage(describe(state)));
    }

    private boolean wasCollected(RequestState state) {
        return state.claim().view().key().equals(keys.grant());
    }

    /** The grant has ended before, so the outcome is that of a request of which nothing is left. */
    private CompletionStage<Outcome> endMinimumTime(RequestState state) {
        Command open = engine.open(keys.holding(), SessionKind.KEPT, 0, keys.grant(), "");
        CompletionStage<Event.Reply> opened = engine.submitBeyondLimits(open);
        CompletionStage<Event.Reply> released =
                engine.submit(new Command.Release(holding, state.claim().view().key(), true));
        engine.send(new Command.DetachSession(keys.holding(), 0));
        return Engine.inSession(opened, released)
                .thenApply(reply -> failure(reply) instanceof Outcome.Refused refused ? refused : describe(state));
    }

    private CompletionStage<Outcome> withdraw(RequestState state) {
        engine.send(new Command.Withdraw(waiting, keys.waiter()));
        // A grant that crosses the withdrawal, or that was not collected, starts no minimum time (S9).
        OwnerKey key = state.claim().view().key();
        CompletionStage<Event.Reply> released = engine.submit(new Command.Release(waiting, key, true));
        engine.send(new Command.EndSession(waiting));
        return released.thenApply(reply -> failure(reply) instanceof Outcome.Refused refused ? refused : Plain.DONE);
    }

    private CompletionStage<Outcome> read(Function<RequestState, CompletionStage<Outcome>> then) {
        return engine.query(this::stateIn).thenCompose(then);
    }

    private RequestState stateIn(LockMachine machine) {
        RequestState state = RequestState.read(machine, keys);
        state.session().ifPresent(watch::accept);
        return state;
    }

    private Outcome describe(RequestState state) {
        return switch (state.stage()) {
            case NONE, ENDED -> ended.whyGone(keys);
            case QUEUED, READY_REVOKED -> new Outcome.Queued(state.claim().name(), false);
            case READY, PARKED -> new Outcome.Queued(state.claim().name(), true);
            case REVOKED -> Plain.REVOKED;
            case HELD -> {
                ClaimLookupResult claim = state.claim();
                long left = claim.view().leaseLeftNanos();
                yield left == 0 ? Plain.LOST : held(claim.name(), claim.view().token(), claim.leaseNanos(), left);
            }
        };
    }

    private CompletionStage<Outcome> renew(ClaimLookupResult claim) {
        return engine.submit(new Command.Renew(holding, keys.grant(), 0))
                .thenApply(reply -> reply instanceof Event.Renewed renewed
                        ? held(claim.name(), renewed.token(), renewed.leaseNanos(), renewed.leaseNanos())
                        : failure(reply));
    }

    private static Outcome held(Event.Granted grant) {
        return held(grant.name(), grant.token(), grant.leaseNanos(), grant.leaseNanos());
    }

    private static Outcome held(String name, long token, long leaseNanos, long leftNanos) {
        return new Outcome.Held(name, token, Math.max(0, leftNanos - Validity.marginNanos(leaseNanos)));
    }

    /** Returns the outcome for a command that did not do what it should. */
    private static Outcome failure(Event.Reply reply) {
        return reply instanceof Event.Rejected && !Engine.lacksSession(reply) ? new Outcome.Refused(reply) : Plain.LOST;
    }

    /** One {@code PUT} of the request. */
    private final class Put {
        private final Terms terms;
        private final boolean mayWait;
        private final RequestKeys.Secrets secrets;
        private int rounds;
        private boolean replacesSession;

        private record Seen(RequestState state, boolean hasOtherTerms, boolean isBusy) {}

        Put(Terms terms, boolean mayWait) {
            this.terms = terms;
            this.mayWait = mayWait;
            this.secrets = keys.secrets(terms);
        }

        CompletionStage<Outcome> start() {
            if (++rounds > MAX_ROUNDS) {
                return completedStage(Plain.UNANSWERED);
            }
            return engine.query(this::see).thenCompose(this::proceed);
        }

        private Seen see(LockMachine machine) {
            boolean busy = machine.lock(terms.name(), 0, 0)
                    .filter(lock -> lock.waiting() > 0 || lock.available() < terms.permits())
                    .isPresent();
            return new Seen(stateIn(machine), RequestState.hasOtherTerms(machine, keys, secrets), busy);
        }

        private CompletionStage<Outcome> proceed(Seen seen) {
            RequestState state = seen.state();
            // A parked or ended grant has no session that knows its terms.
            if (seen.hasOtherTerms()
                    || (state.found() != null && !state.claim().name().equals(terms.name()))) {
                return completedStage(Plain.OTHER_TERMS);
            }
            return switch (state.stage()) {
                case HELD -> renew(state.claim());
                case REVOKED, ENDED -> completedStage(describe(state));
                case NONE -> ifAllowed(state, () -> begin(state, seen.isBusy()));
                case QUEUED -> ifAllowed(state, () -> stay(state));
                case READY -> ifAllowed(state, this::collect);
                case PARKED -> ifAllowed(state, this::adopt);
                case READY_REVOKED ->
                    engine.submit(new Command.Release(waiting, keys.waiter(), true))
                            .thenCompose(confirmed -> start());
            };
        }

        /** Only a holder goes on without the role (A4). A waiter that has lost it leaves the queue (A3). */
        private CompletionStage<Outcome> ifAllowed(RequestState state, Supplier<CompletionStage<Outcome>> step) {
            Optional<Outcome> refusal = engine.refusal(Operation.LOCK, terms.name());
            if (refusal.isEmpty()) {
                return step.get();
            }
            return state.found() == null
                    ? completedStage(refusal.get())
                    : withdraw(state).thenApply(withdrawn -> refusal.get());
        }

        private CompletionStage<Outcome> begin(RequestState state, boolean isBusy) {
            replacesSession = state.hasWaitingSession();
            if (replacesSession) {
                // The request has missed its turn. Its new session takes the place of this one in the limits.
                engine.send(new Command.EndSession(waiting));
            }
            return mayWait && isBusy ? enqueue() : take();
        }

        private CompletionStage<Outcome> stay(RequestState state) {
            // The sequencer delays this renewal. If it comes too late, a notice says that the session has ended.
            engine.send(new Command.RenewSession(waiting));
            return completedStage(describe(state));
        }

        /** Takes the lock if it is free. */
        private CompletionStage<Outcome> take() {
            CompletionStage<Event.Reply> opened = open(holdingSession());
            return detach(opened, engine.submit(acquire(holding, keys.grant(), terms.ttlNanos(), Waiting.NEVER)))
                    .thenCompose(reply -> {
                        if (reply instanceof Event.Granted grant) {
                            return completedStage(held(grant));
                        }
                        if (reply instanceof Event.NotGranted) {
                            return mayWait ? enqueue() : busy();
                        }
                        return refusedOrAgain(reply);
                    });
        }

        private CompletionStage<Outcome> busy() {
            return engine.query(machine -> new Outcome.Busy(terms.name(), machine.lock(terms.name(), MAX_HOLDERS, 0)));
        }

        private CompletionStage<Outcome> enqueue() {
            CompletionStage<Event.Reply> opened =
                    open(engine.open(keys.waiting(), SessionKind.TIMED, PLACE_NANOS, secrets.waiting(), terms.label()));
            // Notices from before the opening concern an earlier session.
            CompletionStage<Event.Reply> watched = opened.thenApply(reply -> {
                watch.accept(keys.waiting());
                return reply;
            });
            return Engine.inSession(watched, engine.submit(acquire(waiting, keys.waiter(), OFFER_NANOS, Waiting.QUEUE)))
                    .thenCompose(reply -> {
                        if (reply instanceof Event.Queued) {
                            return completedStage(new Outcome.Queued(terms.name(), false));
                        }
                        if (reply instanceof Event.Granted) {
                            // The call has not waited yet, so its client is as likely to be there as for a free lock.
                            return collect();
                        }
                        return engine.submit(new Command.EndSession(waiting))
                                .thenCompose(ended -> refusedOrAgain(reply));
                    });
        }

        /**
         * Moves the grant of the waiter into the session of a holder, where it gets its full lease. If the hand-off is
         * refused, the lock goes to the next waiter.
         */
        private CompletionStage<Outcome> collect() {
            CompletionStage<Event.Reply> parked =
                    engine.submit(new Command.HandOff(waiting, keys.waiter(), keys.ticket(), OFFER_NANOS));
            if (terms.minimumNanos() > 0) {
                engine.send(new Command.Release(waiting, keys.waiter(), true));
            }
            return parked.thenCombine(adoption(), (first, second) -> first instanceof Event.HandedOff ? second : first)
                    .thenCompose(this::adopted);
        }

        private CompletionStage<Outcome> adopt() {
            return adoption().thenCompose(this::adopted);
        }

        /** The grant and its session count in the limits already. Otherwise no waiter at a limit could collect. */
        private CompletionStage<Event.Reply> adoption() {
            engine.send(new Command.EndSession(waiting));
            CompletionStage<Event.Reply> opened = engine.submitBeyondLimits(holdingSession());
            return detach(
                    opened,
                    engine.submitBeyondLimits(new Command.Adopt(
                            holding, keys.ticket(), keys.grant(), terms.ttlNanos(), Renewing.BY_KEY, terms.actor())));
        }

        private CompletionStage<Outcome> adopted(Event.Reply reply) {
            return reply instanceof Event.Granted grant ? completedStage(held(grant)) : refusedOrAgain(reply);
        }

        private CompletionStage<Event.Reply> open(Command open) {
            return replacesSession ? engine.submitBeyondLimits(open) : engine.submit(open);
        }

        private Command holdingSession() {
            return engine.open(keys.holding(), SessionKind.KEPT, 0, secrets.holding(), terms.label());
        }

        /** Returns the reply to a command in the session of the holder, when that session has ended or has its grant. */
        private CompletionStage<Event.Reply> detach(
                CompletionStage<Event.Reply> opened, CompletionStage<Event.Reply> reply) {
            return Engine.inSession(opened, reply)
                    .thenCombine(engine.submit(new Command.DetachSession(keys.holding(), 0)), (same, detached) -> same);
        }

        /** Starts anew if a grant or a session has expired since it was read. */
        private CompletionStage<Outcome> refusedOrAgain(Event.Reply reply) {
            return reply instanceof Event.NotHeld || Engine.lacksSession(reply)
                    ? start()
                    : completedStage(new Outcome.Refused(reply));
        }

        private Command acquire(Origin origin, OwnerKey key, long leaseNanos, Waiting waits) {
            return new Command.Acquire(
                    origin,
                    terms.name(),
                    key,
                    terms.permits(),
                    terms.capacity(),
                    leaseNanos,
                    waits,
                    Renewing.BY_KEY,
                    terms.actor(),
                    terms.minimumNanos());
        }
    }
}
