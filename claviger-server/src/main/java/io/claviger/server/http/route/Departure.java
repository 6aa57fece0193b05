package io.claviger.server.http.route;

import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.AbstractEndPoint;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * Notices that a client leaves while its call waits. Jetty itself does not read a connection before the answer.
 *
 * <p>This class reads nothing either, so it takes any input for the end, also a pipelined request. The call must therefore still
 * get a valid answer. Thread-safe.
 */
public final class Departure {
    /** The path of the calls whose wait may end early. A call that waits for a lock keeps its place in the queue instead. */
    public static final String LONG_POLL = "/api/v1/changes";

    private final AtomicBoolean isOver = new AtomicBoolean();
    private volatile @Nullable AbstractEndPoint observed;

    private Departure() {}

    /** Runs an action, in any thread, if the client leaves before {@link #cancel}. Ignores a request with a body. */
    public static Departure observe(Request request, Runnable action) {
        Departure departure = new Departure();
        Runnable left = () -> {
            if (departure.isOver.compareAndSet(false, true)) {
                action.run();
            }
        };
        boolean hasBody = request.getLength() > 0 || request.getHeaders().contains(HttpHeader.TRANSFER_ENCODING);
        if (!hasBody
                && request.getConnectionMetaData().getConnection().getEndPoint() instanceof AbstractEndPoint client
                && client.tryFillInterested(Callback.from(left))) {
            departure.observed = client;
        }
        return departure;
    }

    /** Gives the connection back to Jetty. Must be called before the answer is written. A second call has no effect. */
    public void cancel() {
        AbstractEndPoint client = observed;
        if (isOver.compareAndSet(false, true) && client != null) {
            client.getFillInterest().onFail(new CancellationException());
        }
    }
}
