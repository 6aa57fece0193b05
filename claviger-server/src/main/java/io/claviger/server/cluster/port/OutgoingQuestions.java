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
 * Asks other nodes, one question at a time on each connection. Thread-safe.
 *
 * <p>A connection with TLS serves further questions, also if its handshake has outlasted the first one. Otherwise, nodes
 * with little CPU time would spend all of it on handshakes, and elect no leader.
 */
@SuppressWarnings("FutureReturnValueIgnored") // See NodeChannels.
final class OutgoingQuestions {
    /** An idle connection ends at the age of 30 s, so that a certificate is noticed that no longer works. */
    private static final long MAX_AGE_NANOS = 30_000_000_000L;

    private final NodeChannels channels;
    private final boolean hasTls;
    private final Queue<Connection> idle = new ConcurrentLinkedQueue<>();

    OutgoingQuestions(NodeChannels channels, boolean hasTls) {
        this.channels = channels;
        this.hasTls = hasTls;
    }

    /** See {@link NodePort#ask}. */
    String ask(ServerAddress node, String question, int seconds) throws IOException {
        long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        try {
            return askOn(connectionTo(node, endNanos), question, endNanos);
        } catch (ExecutionException failed) {
            throw new IOException(node + " does not answer: " + NodeChannels.reason(failed), failed);
        } catch (TimeoutException late) {
            throw new IOException(node + " does not answer within " + seconds + " s", late);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while waiting for " + node, interrupted);
        }
    }

    private String askOn(Connection connection, String question, long endNanos)
            throws ExecutionException, InterruptedException, TimeoutException {
        try {
            String answer = connection.ask(question).get(endNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
            release(connection);
            return answer;
        } catch (ExecutionException | InterruptedException | TimeoutException unanswered) {
            // A late answer would be taken for that of the next question.
            connection.close();
            throw unanswered;
        }
    }

    /** Returns a connection that is ready for a question, or a new one that has failed. */
    private Connection connectionTo(ServerAddress node, long endNanos) throws InterruptedException, TimeoutException {
        for (Connection former : List.copyOf(idle)) {
            if (former.node.equals(node) && idle.remove(former) && awaitHandshake(former, endNanos)) {
                return former;
            }
        }
        Connection fresh = new Connection(channels, node);
        awaitHandshake(fresh, endNanos);
        return fresh;
    }

    /** Returns whether a connection works. One that does not has closed itself. */
    private boolean awaitHandshake(Connection connection, long endNanos) throws InterruptedException, TimeoutException {
        try {
            Channel channel = connection.secured.get(endNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
            return channel.isActive() && !connection.answers.next.isDone();
        } catch (ExecutionException alsoInTheAnswer) {
            return false;
        } catch (InterruptedException | TimeoutException unfinished) {
            release(connection);
            throw unfinished;
        }
    }

    private void release(Connection connection) {
        if (hasTls) {
            idle.add(connection);
        } else {
            connection.close();
        }
    }

    /** Closes the idle connections that are too old. */
    void expire(long nowNanos) {
        for (Connection connection : List.copyOf(idle)) {
            if (nowNanos - connection.openedNanos > MAX_AGE_NANOS && idle.remove(connection)) {
                connection.close();
            }
        }
    }

    private static final class Connection {
        final ServerAddress node;
        final long openedNanos = System.nanoTime();
        final Answers answers = new Answers();
        final CompletableFuture<Channel> secured;
        private final CompletableFuture<Channel> connected;

        Connection(NodeChannels channels, ServerAddress node) {
            this.node = node;
            connected = channels.connect(node, answers);
            connected.whenComplete((channel, failure) -> {
                if (failure != null) {
                    answers.next.completeExceptionally(failure);
                }
            });
            secured = connected.thenCompose(NodeChannels::secured);
        }

        CompletableFuture<String> ask(String question) {
            CompletableFuture<String> answer = answers.next;
            secured.thenAccept(channel -> NodeChannels.write(channel, NodeChannels.QUESTION, question.getBytes(UTF_8)));
            return answer;
        }

        void close() {
            connected.thenAccept(Channel::close);
        }
    }

    private static final class Answers extends SimpleChannelInboundHandler<ByteBuf> {
        /** Gets the next answer, or the reason why none can come. */
        volatile CompletableFuture<String> next = new CompletableFuture<>();

        @Override
        protected void channelRead0(ChannelHandlerContext ctx, ByteBuf frame) {
            String text = frame.skipBytes(1).toString(UTF_8);
            CompletableFuture<String> answer = next;
            next = new CompletableFuture<>();
            answer.complete(text);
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
