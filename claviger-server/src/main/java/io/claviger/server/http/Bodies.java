package io.claviger.server.http;

import io.claviger.server.security.Backlog;
import java.io.ByteArrayOutputStream;
import java.util.concurrent.CompletableFuture;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.BufferUtil;

/**
 * Reads the bodies of requests as they arrive, so that slow clients do not occupy a thread. A body counts in the
 * {@link Backlog} until its request has its answer.
 *
 * @param maxBytes the longest body
 * @param tooLarge the answer to a longer one
 * @param truncated the answer if a body does not arrive whole
 * @param noRoom the answer if the backlog is full
 */
record Bodies(Backlog backlog, int maxBytes, Answer tooLarge, Answer truncated, Answer noRoom) {

    /** Returns the body of a request. It fails with a {@link BadBodyException}. */
    CompletableFuture<byte[]> read(Request request) {
        CompletableFuture<byte[]> body = new CompletableFuture<>();
        Backlog.Part part = backlog.of(
                request.getConnectionMetaData().getRemoteSocketAddress(),
                () -> request.getContext().execute(() -> body.completeExceptionally(new BadBodyException(noRoom))));
        Request.addCompletionListener(request, failure -> part.set(0));
        read(request, new ByteArrayOutputStream(), part, body);
        return body;
    }

    private void read(Request request, ByteArrayOutputStream read, Backlog.Part part, CompletableFuture<byte[]> body) {
        while (!body.isDone()) {
            Content.Chunk chunk = request.read();
            if (chunk == null) {
                part.set(HttpLimits.UNFINISHED_BYTES + 3L * read.size());
                request.demand(() -> read(request, read, part, body));
                return;
            }
            if (Content.Chunk.isFailure(chunk)) {
                body.completeExceptionally(new BadBodyException(truncated));
                return;
            }
            read.writeBytes(BufferUtil.toArray(chunk.getByteBuffer()));
            chunk.release();
            // The body is there as bytes, as text and as a request.
            part.set(3L * read.size());
            if (read.size() > maxBytes) {
                body.completeExceptionally(new BadBodyException(tooLarge));
            } else if (chunk.isLast()) {
                body.complete(read.toByteArray());
            }
        }
    }
}
