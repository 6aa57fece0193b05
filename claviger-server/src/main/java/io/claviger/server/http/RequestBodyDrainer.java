package io.claviger.server.http;

import io.claviger.server.http.route.HttpLimits;
import io.claviger.server.limits.Backlog;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Request;
import org.jspecify.annotations.Nullable;

/**
 * Reads and drops the body of a request that will be refused. Many clients read no response before they have sent their
 * whole body, so they would miss one that closes the connection earlier. {@link HttpLimits#ARRIVAL_TIMEOUT} limits the
 * time.
 */
final class RequestBodyDrainer {
    private final Request request;
    private final Backlog.ConnectionUsage usage;
    private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();
    private long bytes;

    private RequestBodyDrainer(Request request, Backlog backlog) {
        EndPoint client = request.getConnectionMetaData().getConnection().getEndPoint();
        Executor threads = request.getContext();
        this.request = request;
        this.usage = backlog.of(client.getRemoteSocketAddress(), () -> threads.execute(client::close));
    }

    /**
     * Completes when the body has ended, or is longer than any route allows. Never requests the body from a client that
     * expects {@code 100 Continue}.
     */
    static CompletableFuture<?> drain(Request request, Backlog backlog) {
        if (request.getHeaders().contains(HttpHeader.EXPECT) || request.getLength() > HttpLimits.MAX_BODY_BYTES) {
            return CompletableFuture.completedFuture(null);
        }
        RequestBodyDrainer body = new RequestBodyDrainer(request, backlog);
        Request.addCompletionListener(request, failure -> body.usage.set(0));
        body.read();
        return body.ended;
    }

    private void read() {
        for (Content.Chunk chunk = request.read(); chunk != null; chunk = request.read()) {
            bytes += chunk.remaining();
            chunk.release();
            if (chunk.isLast() || Content.Chunk.isFailure(chunk) || bytes > HttpLimits.MAX_BODY_BYTES) {
                ended.complete(null);
                return;
            }
        }
        usage.set(HttpLimits.UNFINISHED_BYTES);
        request.demand(this::read);
    }
}
