package io.claviger.server.cluster.port;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.claviger.ServerAddress;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import java.io.IOException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Sends queries to other nodes, one at a time on each connection. Thread-safe.
 *
 * <p>A connection with TLS is reused for further queries, even if its handshake has outlasted the first one. Otherwise,
 * nodes with little CPU time would spend all of it on handshakes, and elect no leader.
 */
@SuppressWarnings("FutureReturnValueIgnored") // See PeerChannelFactory.
final class PeerQueryClient {
    /** An idle connection is closed at the age of 30 s, to detect a certificate that no longer works. */
    private static final long MAX_AGE_NANOS = 30_000_000_000L;

    private final PeerChannelFactory channels;
    private final boolean hasTls;
    private final Queue<QueryConnection> idle = new ConcurrentLinkedQueue<>();

    PeerQueryClient(PeerChannelFactory channels, boolean hasTls) {
        this.channels = channels;
        this.hasTls = hasTls;
    }

    /** See {@link PeerTransport#query}. */
    String query(ServerAddress node, String query, int seconds) throws IOException {
        long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        try {
            return queryOn(connectionTo(node, deadlineNanos), query, deadlineNanos);
        } catch (ExecutionException failed) {
            throw new IOException(node + " does not answer: " + PeerChannelFactory.reason(failed), failed);
        } catch (TimeoutException timedOut) {
            throw new IOException(node + " does not answer within " + seconds + " s", timedOut);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while waiting for " + node, interrupted);
        }
    }

    private String queryOn(QueryConnection connection, String query, long deadlineNanos)
            throws ExecutionException, InterruptedException, TimeoutException {
        try {
            String response = connection.query(query).get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
            release(connection);
            return response;
        } catch (ExecutionException | InterruptedException | TimeoutException noResponse) {
            // A late response would be mistaken for that of the next query.
            connection.close();
            throw noResponse;
        }
    }

    /** Returns a connection that is ready for a query, or a new one that has failed. */
    private QueryConnection connectionTo(ServerAddress node, long deadlineNanos)
            throws InterruptedException, TimeoutException {
        for (QueryConnection pooled : List.copyOf(idle)) {
            if (pooled.node.equals(node) && idle.remove(pooled) && awaitHandshake(pooled, deadlineNanos)) {
                return pooled;
            }
        }
        QueryConnection fresh = new QueryConnection(channels, node);
        awaitHandshake(fresh, deadlineNanos);
        return fresh;
    }

    /** Returns whether a connection works. One that does not has closed itself. */
    private boolean awaitHandshake(QueryConnection connection, long deadlineNanos)
            throws InterruptedException, TimeoutException {
        try {
            Channel channel = connection.secured.get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
            return channel.isActive() && !connection.responses.next.isDone();
        } catch (ExecutionException alsoFailsTheResponse) {
            return false;
        } catch (InterruptedException | TimeoutException unfinished) {
            release(connection);
            throw unfinished;
        }
    }

    private void release(QueryConnection connection) {
        if (hasTls) {
            idle.add(connection);
        } else {
            connection.close();
        }
    }

    /** Closes the idle connections that are too old. */
    void expire(long nowNanos) {
        for (QueryConnection connection : List.copyOf(idle)) {
            if (nowNanos - connection.openedNanos > MAX_AGE_NANOS && idle.remove(connection)) {
                connection.close();
            }
        }
    }

    private static final class QueryConnection {
        final ServerAddress node;
        final long openedNanos = System.nanoTime();
        final ResponseHandler responses = new ResponseHandler();
        final CompletableFuture<Channel> secured;
        private final CompletableFuture<Channel> connected;

        QueryConnection(PeerChannelFactory channels, ServerAddress node) {
            this.node = node;
            connected = channels.connect(node, responses);
            connected.whenComplete((channel, failure) -> {
                if (failure != null) {
                    responses.next.completeExceptionally(failure);
                }
            });
            secured = connected.thenCompose(PeerChannelFactory::secured);
        }

        CompletableFuture<String> query(String query) {
            CompletableFuture<String> response = responses.next;
            secured.thenAccept(
                    channel -> PeerChannelFactory.write(channel, PeerChannelFactory.QUERY, query.getBytes(UTF_8)));
            return response;
        }

        void close() {
            connected.thenAccept(Channel::close);
        }
    }

    private static final class ResponseHandler extends SimpleChannelInboundHandler<ByteBuf> {
        /** Completes with the next response, or the reason why none can come. */
        volatile CompletableFuture<String> next = new CompletableFuture<>();

        @Override
        protected void channelRead0(ChannelHandlerContext ctx, ByteBuf frame) {
            String text = frame.skipBytes(1).toString(UTF_8);
            CompletableFuture<String> response = next;
            next = new CompletableFuture<>();
            response.complete(text);
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            next.completeExceptionally(new IOException("it has closed the connection"));
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable lost) {
            next.completeExceptionally(lost);
            ctx.close();
        }
    }
}
