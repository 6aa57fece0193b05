package io.claviger.server.requests;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.Rejection;
import io.claviger.engine.SessionKind;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.gate.Operation;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.server.sequencer.StateMachineLoop;
import io.claviger.wire.ProtocolTexts;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Submits the commands and queries of one requester to the engine. Used on the engine's thread, where all its stages
 * complete too.
 */
record EngineClient(
        AuthorizationGate gate,
        AuthorizationGate.CommandSubmitter submitter,
        Requester requester,
        StateMachineLoop loop) {
    private static final Logger log = LoggerFactory.getLogger(EngineClient.class);

    EngineClient(AuthorizationGate gate, Requester requester, StateMachineLoop loop) {
        this(gate, gate.submitterFor(requester.caller()), requester, loop);
    }

    /** Returns the command that opens a session. With an empty label, the session gets the default. */
    Command open(long session, SessionKind kind, long ttlNanos, OwnerKey secret, String label) {
        String shown = label.isEmpty() ? ProtocolTexts.httpLabel(requester.ip()) : label;
        return new Command.OpenSession(session, kind, ttlNanos, secret, shown, requester.network());
    }

    CompletionStage<Event.Reply> submit(Command command) {
        return onLoop(submitter.submit(command));
    }

    /** Submits a command that gives the requester nothing new, so that its limits do not apply (A5). */
    CompletionStage<Event.Reply> submitBeyondLimits(Command command) {
        return onLoop(submitter.submitBeyondLimits(command));
    }

    /**
     * Returns the reply to a command in a new session, or the reply to the opening if that explains why there is no
     * session.
     */
    static CompletionStage<Event.Reply> inSession(
            CompletionStage<Event.Reply> open, CompletionStage<Event.Reply> command) {
        return open.thenCombine(command, (opened, reply) -> explains(opened, reply) ? opened : reply);
    }

    private static boolean explains(Event.Reply opened, Event.Reply reply) {
        return opened instanceof Event.Rejected && !isRejected(opened, Rejection.SESSION_EXISTS) && lacksSession(reply);
    }

    /** Submits a command whose reply does not matter. */
    void send(Command command) {
        var unused = submitter.submit(command);
    }

    <T> CompletionStage<T> query(Function<LockMachine, T> query) {
        return onLoop(gate.sequencer().query(query));
    }

    /** Returns and records the denial if the requester lacks a role (S14). */
    Optional<ApiCallOutcome> denial(Operation operation, String name) {
        return operation.isAllowed(requester.caller(), name)
                ? Optional.empty()
                : Optional.of(new ApiCallOutcome.Refused(gate.notAllowed(requester.caller(), operation, name)));
    }

    /** Returns the outcome of a call that has failed, and logs the failure unless it comes from the sequencer. */
    static ApiCallOutcome outcomeOfFailure(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (!(cause instanceof NoReplyException)) {
            log.error("A call of the HTTP API failed", cause);
        }
        return ApiCallOutcome.Status.TIMED_OUT;
    }

    static boolean lacksSession(Event.Reply reply) {
        return isRejected(reply, Rejection.UNKNOWN_SESSION);
    }

    static boolean isRejected(Event.Reply reply, Rejection reason) {
        return reply instanceof Event.Rejected rejected && rejected.reason() == reason;
    }

    private <T> CompletionStage<T> onLoop(CompletionStage<T> stage) {
        CompletableFuture<T> result = new CompletableFuture<>();
        CommandSequencer.deliver(
                stage,
                value -> loop.run(() -> result.complete(value)),
                failure -> loop.run(() -> result.completeExceptionally(new NoReplyException(failure))));
        return result;
    }

    /** The sequencer has failed, for example because this server no longer leads. */
    private static final class NoReplyException extends RuntimeException {
        private static final long serialVersionUID = 1;

        NoReplyException(Throwable cause) {
            super(null, cause, false, false);
        }
    }
}
