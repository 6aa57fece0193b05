package io.claviger.server.requests;

import io.claviger.engine.Event;
import io.claviger.engine.LossReason;
import io.claviger.engine.OwnerKey;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.limits.MemoryPlan;
import io.claviger.server.requests.Outcome.Plain;
import io.claviger.server.sequencer.MachineLoop;
import io.claviger.server.sequencer.Sequencer;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Serves the requests for locks that clients name by an id (H1 to H5). The calls of one request run one after the other,
 * and one of them can wait, without a thread. {@link RequestSteps} has their commands.
 *
 * <p><b>A call that has waited never returns the grant</b>, because the server cannot tell whether its client is still
 * there. It says that the lock is ready, and the next call collects it. A grant that is not collected ends after 10 s,
 * and this class then ends its minimum time. That needs a call of the waiter since the last restart.
 *
 * <p>A call without an answer of the engine ends nothing, since its client can repeat it. Thread-safe; the results never
 * fail.
 */
public final class LockRequests {
    private static final CompletionStage<Outcome> UNANSWERED = CompletableFuture.completedStage(Plain.UNANSWERED);

    private final AuthorizationGate gate;
    private final MachineLoop loop;
    private final Patience patience = new Patience(System::nanoTime);

    // The fields below are confined to the engine's thread.
    private final Map<OwnerKey, Request> active = new HashMap<>();
    private final EndedRequests ended;
    private boolean closed;

    /** Creates the requests of a server. */
    public LockRequests(AuthorizationGate gate, MachineLoop loop, MemoryPlan memory) {
        this.ended = new EndedRequests(System::nanoTime, memory.endedRequests());
        this.gate = gate;
        this.loop = loop;
    }

    /** Makes or repeats a request, and waits while it is queued. */
    public CompletableFuture<Outcome> put(Requester from, String id, Terms terms, Wait wait) {
        RequestKeys keys = RequestKeys.of(from.owner(), id);
        return call(from, keys, new Put(terms, wait.nanos() > 0), Outcome.Queued.class, wait);
    }

    /** Returns the state of a request. If it is held, waits for its loss first. */
    public CompletableFuture<Outcome> get(Requester from, String id, Wait wait) {
        RequestKeys keys = RequestKeys.of(from.owner(), id);
        // After the wait, the state is read again: the client may have renewed, and this server may no longer lead.
        return call(from, keys, RequestSteps::get, Outcome.Held.class, wait)
                .thenCompose(outcome -> outcome instanceof Outcome.Held && wait.nanos() > 0
                        ? call(from, keys, RequestSteps::get)
                        : CompletableFuture.completedFuture(outcome));
    }

    /** Restarts the lease of a request that is held. */
    public CompletableFuture<Outcome> renew(Requester from, String id) {
        return call(from, RequestKeys.of(from.owner(), id), RequestSteps::renew);
    }

    /**
     * Releases or withdraws a request.
     *
     * @param unused whether no work was done under the grant, so that its minimum time does not count
     */
    public CompletableFuture<Outcome> delete(Requester from, String id, boolean unused) {
        return call(from, RequestKeys.of(from.owner(), id), steps -> steps.delete(unused));
    }

    /** Ends the calls that wait, and lets no other wait. Grants and places stay. */
    public void close() {
        loop.run(() -> {
            closed = true;
            List.copyOf(active.values()).forEach(request -> request.endWait(found -> Plain.UNANSWERED));
        });
    }

    private CompletableFuture<Outcome> call(Requester from, RequestKeys keys, Step step) {
        return call(from, keys, step, Outcome.class, Wait.NONE);
    }

    private CompletableFuture<Outcome> call(
            Requester from, RequestKeys keys, Step step, Class<? extends Outcome> waitsAfter, Wait wait) {
        Call call = new Call(new Engine(gate, from, loop), step, waitsAfter, wait, new CompletableFuture<>());
        loop.run(() ->
                active.computeIfAbsent(keys.grant(), key -> new Request(keys)).add(call));
        return patience.limit(call.answered(), UNANSWERED).thenCompose(Function.identity());
    }

    /** Does the work of a call. */
    private interface Step extends Function<RequestSteps, CompletionStage<Outcome>> {}

    private record Put(Terms terms, boolean mayWait) implements Step {
        @Override
        public CompletionStage<Outcome> apply(RequestSteps steps) {
            return steps.put(terms, mayWait);
        }
    }

    /**
     * A call of a client.
     *
     * @param waitsAfter the outcome of the step after which the call waits
     * @param answered completes when the engine has answered, or has taken too long. Its value completes after the wait
     */
    private record Call(
            Engine engine,
            Step step,
            Class<? extends Outcome> waitsAfter,
            Wait limit,
            CompletableFuture<CompletionStage<Outcome>> answered) {}

    /**
     * A call that waits.
     *
     * @param found the outcome of its step
     */
    private record Waiting(Outcome found, CompletableFuture<Outcome> result, Future<?> timer) {}

    /** The calls of one request. It exists while it has any, or is a waiter with a minimum time. */
    private final class Request {
        private final RequestKeys keys;
        private final ArrayDeque<Call> calls = new ArrayDeque<>(1);
        private boolean isRunning;
        private @Nullable Waiting waiting;
        private long watched;

        /** The newest notice since the running call has read the state. */
        private Event.@Nullable Notice missed;

        /** The client of a waiter with a minimum time, which stays watched between its calls. Otherwise null. */
        private @Nullable Requester withMinimum;

        Request(RequestKeys keys) {
            this.keys = keys;
        }

        void add(Call call) {
            calls.removeIf(earlier -> earlier.answered().isDone());
            calls.add(call);
            runNext();
        }

        private void runNext() {
            if (isRunning) {
                return;
            }
            Call call = nextUnanswered();
            if (call == null) {
                leaveIfIdle();
                return;
            }
            isRunning = true;
            LongConsumer watch = call.limit().nanos() > 0
                    ? session -> watch(session, call.engine().pass())
                    : session -> {};
            CompletionStage<Outcome> step = CompletableFuture.completedStage(
                            new RequestSteps(call.engine(), keys, ended, watch))
                    .thenCompose(call.step());
            Sequencer.pass(step, outcome -> finish(call, outcome), failure -> finish(call, Engine.unanswered(failure)));
        }

        private @Nullable Call nextUnanswered() {
            Call call = calls.poll();
            while (call != null && call.answered().isDone()) {
                call = calls.poll();
            }
            return call;
        }

        private void finish(Call call, Outcome outcome) {
            if (outcome == Plain.DONE) {
                endWait(found -> Plain.RELEASED);
            }
            noteMinimum(call, outcome);
            boolean waits = call.limit().nanos() > 0
                    && call.waitsAfter().isInstance(outcome)
                    && !call.answered().isDone();
            call.answered().complete(waits ? await(outcome, call.limit()) : CompletableFuture.completedStage(outcome));
            isRunning = false;
            if (calls.isEmpty()) {
                leaveIfIdle();
            } else {
                // In a task of its own, so that many calls do not nest.
                loop.executor().execute(this::runNext);
            }
        }

        private void noteMinimum(Call call, Outcome outcome) {
            if (call.step() instanceof Put put && outcome != Plain.OTHER_TERMS) {
                // The session of a waiter expires, so a notice will end the watch.
                boolean isWatchedWaiter = outcome instanceof Outcome.Queued
                        && watched == keys.waiting()
                        && (missed == null || missed instanceof Event.Granted);
                withMinimum = isWatchedWaiter && put.terms().minimumNanos() > 0
                        ? call.engine().requester()
                        : null;
            } else if (outcome == Plain.DONE || outcome instanceof Outcome.Refused) {
                withMinimum = null;
            }
        }

        /** Keeps a waiter that has gone from blocking the lock for its minimum time (H3). */
        private void waiterHasEnded() {
            Requester from = withMinimum;
            if (from != null && !closed) {
                withMinimum = null;
                leaveIfIdle();
                // In a task of its own, because the engine is still telling its notices.
                loop.executor().execute(() -> {
                    var unused = call(from, keys, RequestSteps::endUnusedMinimum);
                });
            }
        }

        private CompletionStage<Outcome> await(Outcome found, Wait wait) {
            endWait(older -> older);
            if (missed != null) {
                return CompletableFuture.completedStage(after(missed, found));
            }
            if (closed || !wait.admission().getAsBoolean()) {
                return CompletableFuture.completedStage(closed ? Plain.UNANSWERED : Plain.TOO_MANY_WAITING);
            }
            Future<?> timer = loop.executor().schedule(() -> endWait(same -> same), wait.nanos(), TimeUnit.NANOSECONDS);
            waiting = new Waiting(found, new CompletableFuture<>(), timer);
            return waiting.result();
        }

        /** Answers the call that waits, if there is one. The function gets the outcome of its step. */
        void endWait(UnaryOperator<Outcome> outcome) {
            Waiting ending = waiting;
            if (ending != null) {
                waiting = null;
                ending.timer().cancel(false);
                leaveIfIdle();
                ending.result().complete(outcome.apply(ending.found()));
            }
        }

        /** Subscribes anew for each call, which may come with a newer password. */
        private void watch(long session, AuthorizationGate.CommandSubmitter pass) {
            missed = null;
            if (watched != session) {
                unwatch();
                watched = session;
            }
            pass.subscribe(session, notice -> {
                missed = notice;
                endWait(found -> after(notice, found));
                if (!(notice instanceof Event.Granted)) {
                    waiterHasEnded();
                }
            });
        }

        private void unwatch() {
            if (watched != 0) {
                gate.unsubscribe(watched);
                watched = 0;
            }
        }

        private void leaveIfIdle() {
            if (!isRunning
                    && waiting == null
                    && withMinimum == null
                    && calls.isEmpty()
                    && active.remove(keys.grant(), this)) {
                unwatch();
            }
        }
    }

    /** Returns the outcome of a call that a notice has woken. */
    private static Outcome after(Event.Notice notice, Outcome found) {
        if (notice instanceof Event.Dismissed dismissed) {
            return new Outcome.Refused(dismissed.asRejection());
        }
        if (found instanceof Outcome.Queued queued) {
            return new Outcome.Queued(queued.name(), notice instanceof Event.Granted);
        }
        return notice instanceof Event.Lost lost && lost.reason() == LossReason.REVOKED ? Plain.REVOKED : Plain.LOST;
    }
}
