package io.claviger.client;

import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.backend.EngineErrorTranslator;
import io.claviger.client.PendingRequest.Cause;
import io.claviger.spi.SendTime;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongFunction;

/** A query to the server that is not answered yet. It changes nothing, so the client may repeat it in a new session. */
final class PendingQuery<T> implements PendingRequest.Answer {
    private final Outbox outbox;
    private final String about;
    private final LongFunction<Request> form;
    private final Function<Response, T> reader;
    private final CompletableFuture<T> outcome;

    /**
     * Creates a query that is not sent yet.
     *
     * @param about the subject, for messages
     * @param form makes the query for a sequence number
     */
    PendingQuery(Outbox outbox, String about, LongFunction<Request> form, Function<Response, T> reader) {
        this.outbox = outbox;
        this.about = about;
        this.form = form;
        this.reader = reader;
        this.outcome = outbox.newFuture();
    }

    CompletableFuture<T> ask() {
        outbox.submit(new PendingRequest(null, form, this, outbox.now()));
        return outcome;
    }

    @Override
    public void answered(Response response, SendTime sent) {
        if (response instanceof Response.Denied denied) {
            outcome.completeExceptionally(EngineErrorTranslator.notAllowed(denied.denial()));
        } else {
            outcome.complete(reader.apply(response));
        }
    }

    @Override
    public void failed(PendingRequest.Failure failure) {
        if (failure.cause() == Cause.SESSION_OVER) {
            ask();
        } else if (failure.cause() == Cause.UNREACHABLE) {
            outcome.completeExceptionally(new UnavailableException(about + ": " + failure.message()));
        } else {
            outcome.completeExceptionally(new RejectedException(failure.message()));
        }
    }
}
