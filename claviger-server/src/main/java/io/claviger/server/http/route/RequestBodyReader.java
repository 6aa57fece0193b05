package io.claviger.server.http.route;

import io.claviger.server.limits.Backlog;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.thread.Scheduler;
import org.jspecify.annotations.Nullable;

/**
 * Reads the bodies of requests as they arrive, so that slow clients do not occupy a thread, and limits their memory.
 * Thread-safe.
 *
 * <ol>
 *   <li>While a body arrives, it counts in the {@link Backlog}. If that is full, the body is dropped and refused.
 *   <li>While the server works on a request, nothing can free its memory. So a long body needs room in a limit of its
 *       own, or is refused.
 *   <li>A request that takes longer waits for a lock, or for a client that does not read. It counts in the backlog
 *       again. If that is full, its connection is closed.
 * </ol>
 */
public final class RequestBodyReader {
    /** The server keeps a body three times: as bytes, as text and as a parsed request. */
    private static final int COPIES = 3;

    private final Backlog backlog;
    private final Duration workTimeout;
    private final int roomBytes;
    private final Semaphore room;

    /**
     * The rules of an endpoint.
     *
     * @param maxBytes the maximum length of a body
     * @param tooLarge the response to a longer one
     * @param truncated the response if a body does not arrive whole
     * @param noRoom the response if there is no memory for it
     */
    public record EndpointRules(int maxBytes, ApiResponse tooLarge, ApiResponse truncated, ApiResponse noRoom) {}

    /**
     * @param limitBytes the room for long bodies in progress
     * @param workTimeout how long the work on a request may take before it counts as waiting
     */
    public RequestBodyReader(Backlog backlog, long limitBytes, Duration workTimeout) {
        this.backlog = backlog;
        this.workTimeout = workTimeout;
        this.roomBytes = (int) Math.min(Integer.MAX_VALUE, limitBytes);
        this.room = new Semaphore(roomBytes);
    }

    /** Returns the body of a request. It fails with a {@link InvalidRequestException}. */
    public CompletableFuture<byte[]> read(Request request, EndpointRules rules) {
        CompletableFuture<byte[]> body = new CompletableFuture<>();
        SingleBodyReader reader = new SingleBodyReader(request, rules, body);
        Request.addCompletionListener(request, failure -> reader.finish());
        reader.read();
        return body;
    }

    private record PartialBody(ByteArrayOutputStream bytes, CompletableFuture<byte[]> body) {}

    /**
     * Reads and counts one body. Jetty may keep this object as long as the connection. It takes no lock, because
     * counting may end other requests on the same thread.
     */
    private final class SingleBodyReader {
        private final Request request;
        private final ConnectionMetaData connection;
        private final EndpointRules rules;
        private final Backlog.ConnectionUsage usage;

        /** The only reference to the body. The thread that removes it decides the outcome. */
        private final AtomicReference<@Nullable PartialBody> arriving;

        private final AtomicInteger takenRoom = new AtomicInteger();
        private volatile Scheduler.@Nullable Task endOfWork;
        private volatile boolean isFinished;

        SingleBodyReader(Request request, EndpointRules rules, CompletableFuture<byte[]> body) {
            this.request = request;
            this.connection = request.getConnectionMetaData();
            this.rules = rules;
            this.arriving = new AtomicReference<>(new PartialBody(new ByteArrayOutputStream(), body));
            Executor threads = request.getContext();
            this.usage = backlog.of(connection.getRemoteSocketAddress(), () -> evict(threads));
        }

        void read() {
            for (PartialBody now = arriving.get(); now != null; now = arriving.get()) {
                Content.Chunk chunk = request.read();
                if (chunk == null) {
                    count(HttpLimits.UNFINISHED_BYTES + COPIES * now.bytes().size());
                    request.demand(this::read);
                    return;
                }
                if (Content.Chunk.isFailure(chunk)) {
                    refuse(rules.truncated());
                    return;
                }
                now.bytes().writeBytes(BufferUtil.toArray(chunk.getByteBuffer()));
                chunk.release();
                count(COPIES * now.bytes().size());
                if (now.bytes().size() > rules.maxBytes()) {
                    refuse(rules.tooLarge());
                } else if (chunk.isLast()) {
                    deliver();
                }
            }
        }

        private void refuse(ApiResponse response) {
            PartialBody dropped = arriving.getAndSet(null);
            if (dropped != null) {
                count(0);
                dropped.body().completeExceptionally(new InvalidRequestException(response));
            }
        }

        private void deliver() {
            PartialBody whole = arriving.getAndSet(null);
            if (whole == null) {
                return;
            }
            int size = whole.bytes().size();
            if (size <= HttpLimits.USUAL_BODY_BYTES || beginWork(COPIES * size)) {
                whole.body().complete(whole.bytes().toByteArray());
            } else {
                whole.body().completeExceptionally(new InvalidRequestException(rules.noRoom()));
            }
        }

        private void evict(Executor threads) {
            PartialBody dropped = arriving.getAndSet(null);
            if (dropped == null) {
                threads.execute(connection.getConnection().getEndPoint()::close);
            } else {
                // The task may wait long for a thread, so it must not refer to the bytes.
                CompletableFuture<byte[]> body = dropped.body();
                threads.execute(() -> body.completeExceptionally(new InvalidRequestException(rules.noRoom())));
            }
        }

        private void count(int bytes) {
            usage.set(bytes);
            if (isFinished) {
                usage.set(0);
            }
        }

        private boolean beginWork(int bytes) {
            count(0);
            int needed = Math.min(bytes, roomBytes);
            if (!room.tryAcquire(needed)) {
                return false;
            }
            takenRoom.set(needed);
            endOfWork = request.getComponents().getScheduler().schedule(() -> endWork(bytes), workTimeout);
            return true;
        }

        private void endWork(int remainingBytes) {
            room.release(takenRoom.getAndSet(0));
            count(remainingBytes);
        }

        void finish() {
            isFinished = true;
            arriving.set(null);
            Scheduler.Task timer = endOfWork;
            if (timer != null) {
                timer.cancel();
            }
            endWork(0);
        }
    }
}
