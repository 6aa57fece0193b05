package io.claviger.server.http.route;

import io.claviger.server.limits.Backlog;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.io.IOException;
import java.io.InputStream;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Request;

/**
 * Counts long responses in the {@link Backlog} until the client has read them. If it is full, the connection is closed.
 */
public record UnreadResponseTracker(Backlog backlog) {

    /** Counts the results of all routes. */
    public void register(RoutesConfig routes) {
        routes.after(this::countResult);
    }

    private void countResult(Context context) throws IOException {
        InputStream result = context.resultInputStream();
        if (result != null && result.available() > HttpLimits.SHORT_RESPONSE_BYTES) {
            count(context, result.available());
        }
    }

    /** Counts a response that a route writes itself. */
    public void count(Context context, long bytes) {
        Request request = HttpCallContext.jetty(context);
        ConnectionMetaData connection = request.getConnectionMetaData();
        Backlog.ConnectionUsage unread = backlog.of(
                connection.getRemoteSocketAddress(), connection.getConnection().getEndPoint()::close);
        Request.addCompletionListener(request, failure -> unread.set(0));
        unread.set(bytes);
    }
}
