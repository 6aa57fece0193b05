package io.claviger.client;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.OwnerKey;
import io.claviger.spi.SendTime;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** A numbered request that waits to be sent, or for its response. Its state is guarded by the session. */
final class PendingRequest {
    /** Receives the outcome of a request, once, on the session's loop and outside every lock. */
    interface ResponseHandler {
        /**
         * Receives the server's response.
         *
         * @param sent when the request was first sent. The server applied it later than that.
         */
        void onResponse(Response response, SendTime sent);

        /** Called when no response will come. */
        void onFailure(Failure failure);

        /**
         * Returns whether the request goes on waiting, although it could not be sent within the connect timeout. Unlike the other methods, it
         * is called under the session's monitor.
         *
         * @param paused whether the server responds, and will grant again after its pause
         */
        default boolean outlasts(long unsentNanos, boolean paused) {
            return false;
        }

        /** Returns whether the request repeats one that waits in a queue of the server. Called under the session's monitor. */
        default boolean isQueued() {
            return false;
        }
    }

    /** Receives the outcome of a command. */
    interface ReplyHandler extends ResponseHandler {
        @Override
        default void onResponse(Response response, SendTime sent) {
            onResponse(((Response.EngineEvent) response).event(), sent);
        }

        /** Receives the event that applied or refused the command. */
        void onResponse(Event event, SendTime sent);
    }

    /**
     * The reason why no response comes.
     *
     * @param sent whether the request was sent, or will be, so that the server may apply it
     */
    record Failure(FailureCause cause, boolean sent, String message) {}

    /** The cause of a {@link Failure}. */
    enum FailureCause {
        /** The session has ended, and the client opens another one. */
        SESSION_ENDED,
        /** The client could not reach a server for too long. */
        UNREACHABLE,
        /** The server refuses this client. */
        REFUSED,
        /** The client was closed. */
        CLOSED
    }

    /** Ignores the outcome, for commands whose outcome does not matter. */
    static final ResponseHandler IGNORED = new ResponseHandler() {
        @Override
        public void onResponse(Response response, SendTime sent) {}

        @Override
        public void onFailure(Failure failure) {}
    };

    /** The command. Null for a query, which changes nothing. */
    final @Nullable Command command;

    private LongFunction<Request> requestFactory;
    final ResponseHandler handler;
    final SendTime submitted;
    long sequence;

    @Nullable
    SendTime sent;

    /** Whether the request has got its response or has failed. */
    volatile boolean completed;

    PendingRequest(Command command, ResponseHandler handler, SendTime submitted) {
        this(command, number -> new Request.Apply(number, command), handler, submitted);
    }

    /**
     * Creates a request that is not sent yet.
     *
     * @param requestFactory creates the request for a sequence number
     */
    PendingRequest(
            @Nullable Command command,
            LongFunction<Request> requestFactory,
            ResponseHandler handler,
            SendTime submitted) {
        this.command = command;
        this.requestFactory = requestFactory;
        this.handler = handler;
        this.submitted = submitted;
    }

    Request request() {
        return requestFactory.apply(sequence);
    }

    /** Ignores the response, and lets a retry send another command. The server applies only the first command of a number. */
    void replaceBy(Command other) {
        completed = true;
        requestFactory = number -> new Request.Apply(number, other);
    }

    /**
     * Returns whether the request can be sent, and yet fail as if it were not. A request for a lock can be withdrawn, unless the lock
     * has a minimum hold time, which would outlast the session. A release and a withdrawal are sent after a failure in any case.
     */
    boolean maySendEarly() {
        return (command instanceof Command.Acquire acquire && acquire.minimumNanos() == 0)
                || command instanceof Command.Release
                || command instanceof Command.Withdraw;
    }

    /** Returns whether the command frees permits that other clients may be waiting for. */
    boolean releasesPermits() {
        return command instanceof Command.Release
                || command instanceof Command.Withdraw
                || command instanceof Command.HandOff;
    }

    /**
     * Returns the key of the grant that this request gives back unused, with no caller waiting. Such a request outlasts its session, as
     * the grant's minimum hold time would (S22).
     */
    Optional<OwnerKey> unusedGrant() {
        return handler == IGNORED && command instanceof Command.Release release && release.unused()
                ? Optional.of(release.key())
                : Optional.empty();
    }

    /** Returns whether the command continues or ends the work of a holder. */
    boolean needsGrant() {
        return command instanceof Command.Release
                || command instanceof Command.HandOff
                || command instanceof Command.Renew
                || (command instanceof Command.PutRecord put && put.guard().isPresent())
                || (command instanceof Command.DeleteRecord delete
                        && delete.guard().isPresent());
    }

    /** Returns whether a caller may be blocked until the outcome. A withdrawal has its own timer. */
    boolean hasCaller() {
        return !completed && handler != IGNORED && !(command instanceof Command.Withdraw);
    }

    /** Fails this request, unless it has completed. */
    void fail(Failure failure) {
        if (!completed) {
            completed = true;
            handler.onFailure(failure);
        }
    }

    Failure failure(FailureCause cause, String message) {
        return new Failure(cause, sent != null, message);
    }

    /** Fails the requests that have not completed yet. */
    static void fail(List<PendingRequest> requests, FailureCause cause, String message) {
        for (PendingRequest request : requests) {
            request.fail(request.failure(cause, message));
        }
    }
}
