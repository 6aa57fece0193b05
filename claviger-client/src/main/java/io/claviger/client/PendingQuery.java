package io.claviger.client;

import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.backend.EngineErrorTranslator;
import io.claviger.client.PendingRequest.FailureCause;
import io.claviger.spi.SendTime;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongFunction;

/** A query to the server that has no response yet. It changes nothing, so the client may retry it in a new session. */
final class PendingQuery<T> implements PendingRequest.ResponseHandler {
    private final RequestSender sender;
    private final String subject;
    private final LongFunction<Request> requestFactory;
    private final Function<Response, T> reader;
    private final CompletableFuture<T> result;

    /**
     * Creates a query that is not sent yet.
     *
     * @param subject the subject, for messages
     * @param requestFactory creates the query for a sequence number
     */
    PendingQuery(
            RequestSender sender, String subject, LongFunction<Request> requestFactory, Function<Response, T> reader) {
        this.sender = sender;
        this.subject = subject;
        this.requestFactory = requestFactory;
        this.reader = reader;
        this.result = sender.newFuture();
    }

    CompletableFuture<T> send() {
        sender.submit(new PendingRequest(null, requestFactory, this, sender.now()));
        return result;
    }

    @Override
    public void onResponse(Response response, SendTime sent) {
        if (response instanceof Response.Denied denied) {
            result.completeExceptionally(EngineErrorTranslator.notAllowed(denied.denial()));
        } else {
            result.complete(reader.apply(response));
        }
    }

    @Override
    public void onFailure(PendingRequest.Failure failure) {
        if (failure.cause() == FailureCause.SESSION_ENDED) {
            send();
        } else if (failure.cause() == FailureCause.UNREACHABLE) {
            result.completeExceptionally(new UnavailableException(subject + ": " + failure.message()));
        } else {
            result.completeExceptionally(new RejectedException(failure.message()));
        }
    }
}
