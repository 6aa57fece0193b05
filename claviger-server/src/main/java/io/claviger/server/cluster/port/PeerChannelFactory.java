package io.claviger.server.cluster.port;

import io.claviger.ServerAddress;
import io.claviger.internal.failure.OsErrorCode;
import io.claviger.server.FrontAddress;
import io.claviger.server.limits.LogRateLimiter;
import io.claviger.server.log.UserFacingIOException;
import io.claviger.server.net.NettyTransport;
import io.claviger.server.security.NodeTls;
import io.claviger.server.security.PeerTlsErrorFormatter;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.codec.LengthFieldPrepender;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens and accepts the Netty channels between this node and others, with TLS and framing, on one event loop. A frame
 * consists of its length in 4 bytes, a letter for its kind, and its content.
 */
// Netty's futures need no check: a failed write closes the channel, and messages may get lost.
@SuppressWarnings("FutureReturnValueIgnored")
final class PeerChannelFactory {
    static final char QUERY = 'q';
    static final char RESPONSE = 'a';

    /** The first frame of a member. Nodes of format 1 greet with 'h', so the two never exchange messages. */
    static final char HELLO = 'H';

    /** A call of a member, or its response. The content begins with the number of the call in 8 bytes. */
    static final char MESSAGE = 'm';

    /** After this frame, a connection carries plain bytes. */
    static final char STREAM = 's';

    /** The longest frame: enough for the events that two nodes exchange, and for the longest entry. */
    private static final int MAX_BYTES = 4 << 20;

    private static final int LENGTH_BYTES = 4;

    private static final int CLOSE_MILLIS = 1_000;

    /** With more unsent bytes, calls fail. Netty's default is less than the longest entry. */
    private static final WriteBufferWaterMark WRITE_WATER_MARK = new WriteBufferWaterMark(MAX_BYTES / 2, MAX_BYTES);

    private static final Logger log = LoggerFactory.getLogger(PeerChannelFactory.class);

    final EventLoopGroup loop = NettyTransport.newLoops(1, "claviger-raft");

    /** Runs the tasks that may block. */
    final ExecutorService blockingExecutor =
            Executors.newCachedThreadPool(new DefaultThreadFactory("claviger-node", true));

    /** Runs the computations of TLS handshakes, so that they do not delay messages. */
    private final ExecutorService handshakeExecutor =
            Executors.newSingleThreadExecutor(new DefaultThreadFactory("claviger-node-tls", true));

    private final ServerAddress advertised;
    private final int connectMillis;
    private final InetSocketAddress address;
    private final @Nullable NodeTls tls;
    private final ChannelGroup channels = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);
    private final LogRateLimiter tlsWarning = new LogRateLimiter();

    /**
     * Starts the event loop.
     *
     * @param advertised the address at which other nodes reach this one
     * @param address the address to listen on
     * @param tls the certificates; null = without TLS
     */
    PeerChannelFactory(
            ServerAddress advertised, InetSocketAddress address, @Nullable NodeTls tls, Duration electionTimeout) {
        this.connectMillis = (int) electionTimeout.toMillis();
        this.advertised = advertised;
        this.address = address;
        this.tls = tls;
    }

    /**
     * Accepts connections. <b>Blocks</b> until the port is bound.
     *
     * @param handlers returns the handler of a new connection, on the event loop
     * @throws IOException if the port is in use
     */
    void listen(Function<Channel, ChannelHandler> handlers) throws IOException {
        ChannelFuture bound = NettyTransport.bootstrap(loop)
                .childOption(ChannelOption.RECVBUF_ALLOCATOR, new AdaptiveRecvByteBufAllocator())
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        SslHandler sslHandler =
                                tls == null ? null : tls.accept().newHandler(channel.alloc(), handshakeExecutor);
                        prepare(channel, sslHandler, handlers.apply(channel));
                    }
                })
                .bind(address)
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            boolean isLocal =
                    address.getAddress().isAnyLocalAddress() || NodeAddress.isOfThisMachine(address.getAddress());
            String remedy = isLocal
                    ? ""
                    : ". This machine does not have that address. Behind NAT or in a container, use --node-listen 0.0.0.0";
            throw new UserFacingIOException(
                    "this node cannot listen for other nodes on " + FrontAddress.text(address) + ": "
                            + reason(bound.cause()) + remedy,
                    bound.cause());
        }
        channels.add(bound.channel());
        log.info("Listening for other nodes on {}", FrontAddress.text(address));
    }

    private InetSocketAddress resolve(ServerAddress node) throws UnknownHostException {
        if (node.equals(advertised)) {
            // Many kinds of NAT do not route a connection back to its sender.
            return address.getAddress().isAnyLocalAddress()
                    ? new InetSocketAddress(InetAddress.getLoopbackAddress(), address.getPort())
                    : address;
        }
        try {
            return new InetSocketAddress(InetAddress.getByName(node.host()), node.port());
        } catch (UnknownHostException unknown) {
            throw new UnknownHostException("the host '" + node.host() + "' is unknown");
        }
    }

    private void prepare(Channel channel, @Nullable SslHandler sslHandler, ChannelHandler handler) {
        channels.add(channel);
        if (sslHandler != null) {
            channel.pipeline().addLast(sslHandler);
        }
        channel.pipeline()
                .addLast(new LengthFieldBasedFrameDecoder(MAX_BYTES, 0, LENGTH_BYTES, 0, LENGTH_BYTES))
                .addLast(new LengthFieldPrepender(LENGTH_BYTES))
                .addLast(handler);
    }

    /** Connects to a node. Looks up its name on a thread of its own, because that can take seconds. */
    CompletableFuture<Channel> connect(ServerAddress node, ChannelHandler handler) {
        CompletableFuture<Channel> connected = new CompletableFuture<>();
        Bootstrap bootstrap = NettyTransport.connector(loop)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, connectMillis)
                .option(ChannelOption.WRITE_BUFFER_WATER_MARK, WRITE_WATER_MARK)
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        SslHandler sslHandler = tls == null
                                ? null
                                : tls.connect()
                                        .newHandler(channel.alloc(), node.host(), node.port(), handshakeExecutor);
                        prepare(channel, sslHandler, handler);
                    }
                });
        blockingExecutor.execute(() -> {
            try {
                bootstrap.connect(resolve(node)).addListener((ChannelFutureListener) opened -> {
                    if (opened.isSuccess()) {
                        connected.complete(opened.channel());
                    } else {
                        connected.completeExceptionally(opened.cause());
                    }
                });
            } catch (UnknownHostException unknown) {
                connected.completeExceptionally(unknown);
            }
        });
        return connected;
    }

    /** Completes when the TLS handshake of a connection has succeeded, if it has one. */
    static CompletableFuture<Channel> secured(Channel channel) {
        SslHandler sslHandler = channel.pipeline().get(SslHandler.class);
        CompletableFuture<Channel> result = new CompletableFuture<>();
        Future<?> handshake = sslHandler == null ? channel.newSucceededFuture() : sslHandler.handshakeFuture();
        handshake.addListener(ended -> {
            if (ended.isSuccess()) {
                result.complete(channel);
            } else {
                result.completeExceptionally(ended.cause());
            }
        });
        return result;
    }

    /** Lets another handler take the plain bytes of a connection. */
    static void unframe(Channel channel, ChannelHandler former, ChannelHandler next) {
        channel.config().setAutoRead(false).setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        channel.pipeline().addLast(next).remove(former).remove(LengthFieldPrepender.class);
        // Last, because it forwards the bytes that it has read ahead.
        channel.pipeline().remove(LengthFieldBasedFrameDecoder.class);
    }

    static void write(Channel channel, char kind, byte[] content) {
        channel.writeAndFlush(Unpooled.wrappedBuffer(new byte[] {(byte) kind}, content));
    }

    static void write(Channel channel, long number, byte[] content) {
        ByteBuf frame = channel.alloc().ioBuffer(1 + Long.BYTES + content.length);
        channel.writeAndFlush(frame.writeByte(MESSAGE).writeLong(number).writeBytes(content));
    }

    /** Returns the root cause of a failure, without the exceptions that only wrap it. */
    static String reason(Throwable failure) {
        if (failure instanceof SSLException refused) {
            return PeerTlsErrorFormatter.explain(refused);
        }
        Throwable cause = failure.getCause();
        if (cause != null) {
            return reason(cause);
        }
        return OsErrorCode.socketMessage(failure);
    }

    /** Closes a connection that has failed. */
    void closeAfterFailure(Channel channel, Throwable lost) {
        if (lost.getCause() instanceof SSLException && tlsWarning.isDue()) {
            log.warn("No connection with the node at {}: {}", channel.remoteAddress(), reason(lost));
        } else {
            log.debug("Lost the connection with {}", channel.remoteAddress(), lost);
        }
        channel.close();
    }

    /** Closes the port and all connections. <b>Blocks</b> for a second at most. */
    void close() {
        channels.close().awaitUninterruptibly(CLOSE_MILLIS);
        blockingExecutor.shutdown();
        handshakeExecutor.shutdown();
        loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }
}
