package io.claviger.server.requests;

import io.claviger.engine.Event;
import io.claviger.engine.LossReason;
import io.claviger.engine.OwnerKey;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.limits.MemoryPlan;
import io.claviger.server.requests.ApiCallOutcome.Status;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.server.sequencer.StateMachineLoop;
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
 * and one of them can wait, without a thread. {@link LockRequestTranslator} translates them into commands.
 *
 * <p><b>A call that has waited never returns the grant</b>, because the server cannot know whether its client is still
 * there. It reports that the lock is ready, and the next call collects it. A grant that is not collected ends after 10
 * s, and this class then ends its minimum hold time. That needs a call of the waiter since the last restart.
 *
 * <p>A call that gets no reply from the engine ends nothing, since its client can retry it. Thread-safe; the results
 * never fail.
 */
public final class LockRequestService {
    private static final CompletionStage<ApiCallOutcome> TIMED_OUT = CompletableFuture.completedStage(Status.TIMED_OUT);

    private final AuthorizationGate gate;
    private final StateMachineLoop loop;
    private final AdaptiveTimeout timeout = new AdaptiveTimeout(System::nanoTime);

    // The fields below are confined to the engine's thread.
    private final Map<OwnerKey, ActiveRequest> active = new HashMap<>();
    private final DeletedRequestCache deleted;
    private boolean closed;

    /** Creates the service of a server. */
    public LockRequestService(AuthorizationGate gate, StateMachineLoop loop, MemoryPlan memory) {
        this.deleted = new DeletedRequestCache(System::nanoTime, memory.endedRequests());
        this.gate = gate;
        this.loop = loop;
    }

    /** Returns the id of the request for a detached lock of the native protocol. */
    public static String idOfDetached(OwnerKey id) {
        return LockRequestKeys.DETACHED + id.text();
    }

    /** Makes or repeats a request, and waits while it is queued. */
    public CompletableFuture<ApiCallOutcome> put(
            Requester from, String id, LockRequestParameters parameters, CallWaitPolicy wait) {
        LockRequestKeys keys = LockRequestKeys.of(from.owner(), id);
        return call(from, keys, new PutStep(parameters, wait.nanos() > 0), ApiCallOutcome.Queued.class, wait);
    }

    /** Returns the state of a request. If it is held, waits for its loss first. */
    public CompletableFuture<ApiCallOutcome> get(Requester from, String id, CallWaitPolicy wait) {
        LockRequestKeys keys = LockRequestKeys.of(from.owner(), id);
        // After the wait, the state is read again: the client may have renewed, and this server may no longer lead.
        return call(from, keys, LockRequestTranslator::get, ApiCallOutcome.Held.class, wait)
                .thenCompose(outcome -> outcome instanceof ApiCallOutcome.Held && wait.nanos() > 0
                        ? call(from, keys, LockRequestTranslator::get)
                        : CompletableFuture.completedFuture(outcome));
    }

    /** Restarts the lease of a request that is held. */
    public CompletableFuture<ApiCallOutcome> renew(Requester from, String id) {
        return call(from, LockRequestKeys.of(from.owner(), id), LockRequestTranslator::renew);
    }

    /** Lets the lease of a request that is held last at least this long from now. */
    public CompletableFuture<ApiCallOutcome> extend(Requester from, String id, long leaseNanos) {
        return call(from, LockRequestKeys.of(from.owner(), id), translator -> translator.extend(leaseNanos));
    }

    /**
     * Releases or withdraws a request.
     *
     * @param unused whether no work was done under the grant, so that its minimum hold time does not count
     */
    public CompletableFuture<ApiCallOutcome> delete(Requester from, String id, boolean unused) {
        return call(from, LockRequestKeys.of(from.owner(), id), translator -> translator.delete(unused));
    }

    /** Ends the calls that wait, and lets no other wait. Grants and queue positions stay. */
    public void close() {
        loop.run(() -> {
            closed = true;
            List.copyOf(active.values()).forEach(request -> request.endWait(found -> Status.TIMED_OUT));
        });
    }

    private CompletableFuture<ApiCallOutcome> call(Requester from, LockRequestKeys keys, Step step) {
        return call(from, keys, step, ApiCallOutcome.class, CallWaitPolicy.NONE);
    }

    private CompletableFuture<ApiCallOutcome> call(
            Requester from,
            LockRequestKeys keys,
            Step step,
            Class<? extends ApiCallOutcome> waitsAfter,
            CallWaitPolicy wait) {
        PendingCall call =
                new PendingCall(new EngineClient(gate, from, loop), step, waitsAfter, wait, new CompletableFuture<>());
        loop.run(() -> active.computeIfAbsent(keys.grant(), key -> new ActiveRequest(keys))
                .add(call));
        return timeout.apply(call.replied(), TIMED_OUT).thenCompose(Function.identity());
    }

    /** Does the work of a call. */
    private interface Step extends Function<LockRequestTranslator, CompletionStage<ApiCallOutcome>> {}

    private record PutStep(LockRequestParameters parameters, boolean mayWait) implements Step {
        @Override
        public CompletionStage<ApiCallOutcome> apply(LockRequestTranslator translator) {
            return translator.put(parameters, mayWait);
        }
    }

    /**
     * A call of a client.
     *
     * @param waitsAfter the outcome of the step after which the call waits
     * @param replied completes when the engine has replied, or has taken too long. Its value completes after the wait
     */
    private record PendingCall(
            EngineClient engine,
            Step step,
            Class<? extends ApiCallOutcome> waitsAfter,
            CallWaitPolicy limit,
            CompletableFuture<CompletionStage<ApiCallOutcome>> replied) {}

    /**
     * A call that waits.
     *
     * @param found the outcome of its step
     */
    private record WaitingCallState(ApiCallOutcome found, CompletableFuture<ApiCallOutcome> result, Future<?> timer) {}

    /** The calls of one request. It exists while it has any, or is a waiter with a minimum hold time. */
    private final class ActiveRequest {
        private final LockRequestKeys keys;
        private final ArrayDeque<PendingCall> calls = new ArrayDeque<>(1);
        private boolean isRunning;
        private @Nullable WaitingCallState waiting;
        private long watched;

        /** The newest notice since the running call has read the state. */
        private Event.@Nullable Notice missedNotice;

        /** The client of a waiter with a minimum hold time, which stays watched between its calls. Otherwise null. */
        private @Nullable Requester minimumHoldRequester;

        ActiveRequest(LockRequestKeys keys) {
            this.keys = keys;
        }

        void add(PendingCall call) {
            calls.removeIf(earlier -> earlier.replied().isDone());
            calls.add(call);
            runNext();
        }

        private void runNext() {
            if (isRunning) {
                return;
            }
            PendingCall call = nextPending();
            if (call == null) {
                removeIfIdle();
                return;
            }
            isRunning = true;
            LongConsumer watch = call.limit().nanos() > 0
                    ? session -> watch(session, call.engine().submitter())
                    : session -> {};
            CompletionStage<ApiCallOutcome> step = CompletableFuture.completedStage(
                            new LockRequestTranslator(call.engine(), keys, deleted, watch))
                    .thenCompose(call.step());
            CommandSequencer.deliver(
                    step,
                    outcome -> finish(call, outcome),
                    failure -> finish(call, EngineClient.outcomeOfFailure(failure)));
        }

        private @Nullable PendingCall nextPending() {
            PendingCall call = calls.poll();
            while (call != null && call.replied().isDone()) {
                call = calls.poll();
            }
            return call;
        }

        private void finish(PendingCall call, ApiCallOutcome outcome) {
            if (outcome == Status.DONE) {
                endWait(found -> Status.RELEASED);
            }
            trackMinimumHold(call, outcome);
            boolean waits = call.limit().nanos() > 0
                    && call.waitsAfter().isInstance(outcome)
                    && !call.replied().isDone();
            call.replied().complete(waits ? await(outcome, call.limit()) : CompletableFuture.completedStage(outcome));
            isRunning = false;
            if (calls.isEmpty()) {
                removeIfIdle();
            } else {
                // In a task of its own, so that many calls do not nest.
                loop.executor().execute(this::runNext);
            }
        }

        private void trackMinimumHold(PendingCall call, ApiCallOutcome outcome) {
            if (call.step() instanceof PutStep put && outcome != Status.OTHER_PARAMETERS) {
                // The session of a waiter expires, so a notice will end the watch.
                boolean isWatchedWaiter = outcome instanceof ApiCallOutcome.Queued
                        && watched == keys.waiting()
                        && (missedNotice == null || missedNotice instanceof Event.Granted);
                minimumHoldRequester = isWatchedWaiter && put.parameters().minimumNanos() > 0
                        ? call.engine().requester()
                        : null;
            } else if (outcome == Status.DONE || outcome instanceof ApiCallOutcome.Refused) {
                minimumHoldRequester = null;
            }
        }

        /** Keeps a waiter whose client has left from blocking the lock for its minimum hold time (H3). */
        private void waiterHasEnded() {
            Requester from = minimumHoldRequester;
            if (from != null && !closed) {
                minimumHoldRequester = null;
                removeIfIdle();
                // In a task of its own, because the engine is still delivering its notices.
                loop.executor().execute(() -> {
                    var unused = call(from, keys, LockRequestTranslator::endUnusedMinimum);
                });
            }
        }

        private CompletionStage<ApiCallOutcome> await(ApiCallOutcome found, CallWaitPolicy wait) {
            endWait(older -> older);
            if (missedNotice != null) {
                return CompletableFuture.completedStage(outcomeAfter(missedNotice, found));
            }
            if (closed || !wait.admission().getAsBoolean()) {
                return CompletableFuture.completedStage(closed ? Status.TIMED_OUT : Status.TOO_MANY_WAITING);
            }
            Future<?> timer = loop.executor().schedule(() -> endWait(same -> same), wait.nanos(), TimeUnit.NANOSECONDS);
            waiting = new WaitingCallState(found, new CompletableFuture<>(), timer);
            return waiting.result();
        }

        /** Completes the call that waits, if there is one. The function gets the outcome of its step. */
        void endWait(UnaryOperator<ApiCallOutcome> outcome) {
            WaitingCallState ending = waiting;
            if (ending != null) {
                waiting = null;
                ending.timer().cancel(false);
                removeIfIdle();
                ending.result().complete(outcome.apply(ending.found()));
            }
        }

        /** Subscribes anew for each call, which may come with a newer password. */
        private void watch(long session, AuthorizationGate.CommandSubmitter submitter) {
            missedNotice = null;
            if (watched != session) {
                unwatch();
                watched = session;
            }
            submitter.subscribe(session, notice -> {
                missedNotice = notice;
                endWait(found -> outcomeAfter(notice, found));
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

        private void removeIfIdle() {
            if (!isRunning
                    && waiting == null
                    && minimumHoldRequester == null
                    && calls.isEmpty()
                    && active.remove(keys.grant(), this)) {
                unwatch();
            }
        }
    }

    /** Returns the outcome of a call that a notice has woken. */
    private static ApiCallOutcome outcomeAfter(Event.Notice notice, ApiCallOutcome found) {
        if (notice instanceof Event.Dismissed dismissed) {
            return new ApiCallOutcome.Refused(dismissed.asRejection());
        }
        if (found instanceof ApiCallOutcome.Queued queued) {
            return new ApiCallOutcome.Queued(queued.name(), notice instanceof Event.Granted);
        }
        return notice instanceof Event.Lost lost && lost.reason() == LossReason.REVOKED ? Status.REVOKED : Status.LOST;
    }
}
