package io.claviger.server.grpc;

import io.claviger.server.limits.RefusedConnectionLimiter;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Refuses connections over the limit: sends their clients the reason, and closes them. Thread-safe. */
// Netty's futures need no check: a failed operation closes the channel.
@SuppressWarnings("FutureReturnValueIgnored")
final class OverLimitConnectionHandler implements ServerInterceptor {
    private final RefusedConnectionLimiter refusals;
    private final Map<SocketAddress, Channel> open = new ConcurrentHashMap<>();

    OverLimitConnectionHandler(RefusedConnectionLimiter refusals) {
        this.refusals = refusals;
    }

    /** Adds a connection that is not registered yet. Returns false if there are too many; then the caller closes it. */
    boolean add(SocketAddress client, Channel channel) {
        if (!refusals.tryAdmit()) {
            return false;
        }
        open.put(client, channel);
        channel.closeFuture().addListener(closed -> {
            open.remove(client, channel);
            refusals.release();
        });
        channel.pipeline().addFirst(new CloseTimer());
        return true;
    }

    /** Responds to a client of the native protocol as the text port does. */
    static void refuseNative(Channel channel) {
        channel.writeAndFlush(Unpooled.copiedBuffer(RefusedConnectionLimiter.LINE + "\n", StandardCharsets.US_ASCII))
                .addListener(ChannelFutureListener.CLOSE);
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        Channel refused = open.get(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
        if (refused == null) {
            return next.startCall(call, headers);
        }
        call.close(Status.UNAVAILABLE.withDescription(RefusedConnectionLimiter.MESSAGE), new Metadata());
        // gRPC still sends the response, and directs the client to make its next call on a new connection.
        refused.eventLoop().execute(refused::close);
        return new ServerCall.Listener<>() {};
    }

    /** Closes a connection after a short time. It comes before gRPC's handler, which would wait for pending calls. */
    private static final class CloseTimer extends ChannelInboundHandlerAdapter {
        @Override
        public void handlerAdded(ChannelHandlerContext context) {
            Future<?> end = context.executor()
                    .schedule(
                            () -> context.close(),
                            RefusedConnectionLimiter.CLOSE_TIMEOUT.toMillis(),
                            TimeUnit.MILLISECONDS);
            context.channel().closeFuture().addListener(closed -> end.cancel(false));
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            context.close();
        }
    }
}
