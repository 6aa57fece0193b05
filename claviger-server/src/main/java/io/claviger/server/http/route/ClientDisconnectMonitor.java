package io.claviger.server.http.route;

import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.AbstractEndPoint;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * Detects that a client disconnects while its call waits. Jetty itself does not read a connection before the response.
 *
 * <p>This class reads nothing either, so it treats any input as a disconnect, even a pipelined request. The call must
 * therefore still get a valid response. Thread-safe.
 */
public final class ClientDisconnectMonitor {
    /**
     * The path of the calls whose wait may end early. A call that waits for a lock keeps its position in the queue
     * instead.
     */
    public static final String LONG_POLL = "/api/v1/changes";

    private final AtomicBoolean isFinished = new AtomicBoolean();
    private volatile @Nullable AbstractEndPoint observed;

    private ClientDisconnectMonitor() {}

    /**
     * Runs an action, in any thread, if the client disconnects before {@link #cancel}. Ignores a request with a body.
     */
    public static ClientDisconnectMonitor observe(Request request, Runnable action) {
        ClientDisconnectMonitor monitor = new ClientDisconnectMonitor();
        Runnable onDisconnect = () -> {
            if (monitor.isFinished.compareAndSet(false, true)) {
                action.run();
            }
        };
        boolean hasBody = request.getLength() > 0 || request.getHeaders().contains(HttpHeader.TRANSFER_ENCODING);
        if (!hasBody
                && request.getConnectionMetaData().getConnection().getEndPoint() instanceof AbstractEndPoint client
                && client.tryFillInterested(Callback.from(onDisconnect))) {
            monitor.observed = client;
        }
        return monitor;
    }

    /**
     * Returns control of the connection to Jetty. Must be called before the response is written. A second call has no
     * effect.
     */
    public void cancel() {
        AbstractEndPoint client = observed;
        if (isFinished.compareAndSet(false, true) && client != null) {
            client.getFillInterest().onFail(new CancellationException());
        }
    }
}
