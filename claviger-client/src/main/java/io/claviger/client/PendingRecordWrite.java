package io.claviger.client;

import io.claviger.ClavigerException;
import io.claviger.IndeterminateException;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.backend.EngineErrorTranslator;
import io.claviger.client.PendingRequest.FailureCause;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Rejection;
import io.claviger.internal.failure.Reasons;
import io.claviger.spi.SendTime;
import io.claviger.spi.WriteGuard;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A write of a record that has no response yet. If it was never sent, it is sent in the next session. If it was sent
 * and its session ended without a response, the server may have applied it. Another session cannot find out, so the
 * write is not retried (K4).
 */
final class PendingRecordWrite<T> implements PendingRequest.ReplyHandler {
    private final RequestSender sender;
    private final Command command;
    private final String key;
    private final Optional<WriteGuard> guard;
    private final Function<Event, T> reader;
    private final CompletableFuture<T> result;

    /**
     * Creates a write that is not sent yet.
     *
     * @param reader reads a response that is not a rejection
     */
    PendingRecordWrite(
            RequestSender sender, Command command, String key, Optional<WriteGuard> guard, Function<Event, T> reader) {
        this.sender = sender;
        this.command = command;
        this.key = key;
        this.guard = guard;
        this.reader = reader;
        this.result = sender.newFuture();
    }

    CompletableFuture<T> send() {
        sender.submit(command, this);
        return result;
    }

    @Override
    public void onResponse(Event event, SendTime sent) {
        if (event instanceof Event.Rejected rejected) {
            result.completeExceptionally(
                    rejected.denial().isEmpty() ? toException(rejected) : EngineErrorTranslator.denied(rejected));
        } else {
            result.complete(reader.apply(event));
        }
    }

    private ClavigerException toException(Event.Rejected rejected) {
        Rejection reason = rejected.reason();
        if (reason == Rejection.UNKNOWN_SESSION) {
            // The session may have applied an earlier copy, and its replies have ended with it.
            return new IndeterminateException(
                    "'" + key + "' was perhaps changed: the session ended before its response");
        }
        if (reason == Rejection.NOT_HOLDING && guard.isPresent()) {
            return guard.get().refused(key);
        }
        return Reasons.attach(
                new RejectedException("'" + key + "' was refused: " + EngineErrorTranslator.describe(rejected)),
                reason);
    }

    @Override
    public void onFailure(PendingRequest.Failure failure) {
        if (failure.sent()) {
            result.completeExceptionally(new IndeterminateException(
                    "'" + key + "' was perhaps changed, since no response came: " + failure.message()));
        } else if (failure.cause() == FailureCause.SESSION_ENDED) {
            send();
        } else {
            result.completeExceptionally(notDone(failure));
        }
    }

    private ClavigerException notDone(PendingRequest.Failure failure) {
        return failure.cause() == FailureCause.UNREACHABLE
                ? new UnavailableException("'" + key + "' was not changed: " + failure.message())
                : new RejectedException("'" + key + "' was not changed: " + failure.message());
    }
}
