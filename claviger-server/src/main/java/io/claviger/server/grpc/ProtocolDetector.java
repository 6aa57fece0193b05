package io.claviger.server.grpc;

import io.claviger.server.security.TlsConnectionShutdown;
import io.claviger.wire.NativeProtocol;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.group.ChannelGroup;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Routes a connection to gRPC or to the native protocol, by its first byte after TLS.
 *
 * <p>gRPC sends its settings as soon as it has a connection, and a native client cannot read them. So this handler takes
 * gRPC's initializer out of the pipeline before it runs, and puts it back for a client of gRPC. Confined to the
 * connection's event loop.
 */
// Netty's futures need no check: a failed operation closes the channel.
@SuppressWarnings("FutureReturnValueIgnored")
final class ProtocolDetector extends ChannelInboundHandlerAdapter {
    private static final Logger log = LoggerFactory.getLogger(ProtocolDetector.class);

    private final ChannelGroup outsideGrpc;
    private final Consumer<Channel> serveNative;
    private @Nullable ChannelHandler grpc;
    private @Nullable Future<?> handshakeTimeout;

    /**
     * Creates the handler, which must be added before the channel is registered.
     *
     * @param outsideGrpc contains the channel unless gRPC owns it
     * @param serveNative adds the handler of the native protocol
     */
    ProtocolDetector(ChannelGroup outsideGrpc, Consumer<Channel> serveNative) {
        this.outsideGrpc = outsideGrpc;
        this.serveNative = serveNative;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        grpc = context.pipeline().remove(ChannelInitializer.class);
        // gRPC's own timeout starts only with the first byte. This one starts with the connection.
        handshakeTimeout =
                context.executor().schedule(() -> context.close(), GrpcLimits.HANDSHAKE_SECONDS, TimeUnit.SECONDS);
        context.channel().closeFuture().addListener(closed -> endHandshake());
        outsideGrpc.add(context.channel());
    }

    /** Cancels the timeout of the handshake. */
    void endHandshake() {
        if (handshakeTimeout != null) {
            handshakeTimeout.cancel(false);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        if (!bytes.isReadable()) {
            bytes.release();
            return;
        }
        if (bytes.getUnsignedByte(bytes.readerIndex()) == NativeProtocol.FIRST_BYTE) {
            // The native protocol has its own timeout for the first frame.
            endHandshake();
            context.pipeline().remove(Http2FrameLimiter.class);
            serveNative.accept(context.channel());
        } else {
            outsideGrpc.remove(context.channel());
            context.pipeline().addLast(Objects.requireNonNull(grpc));
        }
        context.fireChannelRead(bytes);
        context.pipeline().remove(this);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (TlsConnectionShutdown.isCausedByClient(cause)) {
            log.debug("Connection of {} broke: {}", context.channel().remoteAddress(), cause.getMessage());
        } else {
            log.error("Connection of {} failed", context.channel().remoteAddress(), cause);
        }
        context.close();
    }
}
