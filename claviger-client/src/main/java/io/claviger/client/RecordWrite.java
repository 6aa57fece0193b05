package io.claviger.client;

import io.claviger.ClavigerException;
import io.claviger.IndeterminateException;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.backend.EngineErrorTranslator;
import io.claviger.client.PendingRequest.Cause;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Rejection;
import io.claviger.spi.SendTime;
import io.claviger.spi.WriteGuard;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A write of a record that is not answered yet. If it was never sent, it is sent in the next session. If it was sent and its session ended
 * without a response, the server may have applied it. Another session cannot find out, so the write is not repeated (K4).
 */
final class RecordWrite<T> implements PendingRequest.CommandAnswer {
    private final Outbox outbox;
    private final Command command;
    private final String key;
    private final Optional<WriteGuard> guard;
    private final Function<Event, T> reader;
    private final CompletableFuture<T> outcome;

    /**
     * Creates a write that is not sent yet.
     *
     * @param reader reads a response that is not a refusal
     */
    RecordWrite(Outbox outbox, Command command, String key, Optional<WriteGuard> guard, Function<Event, T> reader) {
        this.outbox = outbox;
        this.command = command;
        this.key = key;
        this.guard = guard;
        this.reader = reader;
        this.outcome = outbox.newFuture();
    }

    CompletableFuture<T> ask() {
        outbox.submit(command, this);
        return outcome;
    }

    @Override
    public void answered(Event event, SendTime sent) {
        if (event instanceof Event.Rejected rejected) {
            outcome.completeExceptionally(
                    rejected.denial().isEmpty() ? refusal(rejected.reason()) : EngineErrorTranslator.denied(rejected));
        } else {
            outcome.complete(reader.apply(event));
        }
    }

    private ClavigerException refusal(Rejection reason) {
        if (reason == Rejection.UNKNOWN_SESSION) {
            // The session may have applied an earlier copy, and its replies have ended with it.
            return new IndeterminateException(
                    "'" + key + "' was perhaps changed: the session ended before its response");
        }
        if (reason == Rejection.NOT_HOLDING && guard.isPresent()) {
            return guard.get().refused(key);
        }
        return new RejectedException("'" + key + "' was refused: " + EngineErrorTranslator.describe(reason));
    }

    @Override
    public void failed(PendingRequest.Failure failure) {
        if (failure.sent()) {
            outcome.completeExceptionally(new IndeterminateException(
                    "'" + key + "' was perhaps changed, since no response came: " + failure.message()));
        } else if (failure.cause() == Cause.SESSION_OVER) {
            ask();
        } else {
            outcome.completeExceptionally(notDone(failure));
        }
    }

    private ClavigerException notDone(PendingRequest.Failure failure) {
        return failure.cause() == Cause.UNREACHABLE
                ? new UnavailableException("'" + key + "' was not changed: " + failure.message())
                : new RejectedException("'" + key + "' was not changed: " + failure.message());
    }
}
