package io.claviger.server.net;

import io.grpc.netty.NettyServerBuilder;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.ServerChannel;
import io.netty.channel.ServerChannelRecvByteBufAllocator;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetSocketAddress;
import java.util.Map;
import jdk.net.ExtendedSocketOptions;

/** Creates sockets and event loops: with epoll if the system has it, otherwise with the JDK's selector. */
public final class NettyTransport {
    /**
     * If a client's machine dies, its connection ends after 30 s of silence and 3 probes that time out after 10 s each.
     */
    private static final int KEEP_IDLE_SECONDS = 30;

    private static final int KEEP_INTERVAL_SECONDS = 10;
    private static final int KEEP_PROBES = 3;

    /** How many connections may wait in the kernel until the server accepts them. */
    private static final int BACKLOG = 4_096;

    /**
     * Reads at most 4 KiB from one connection before the next one is served. So no client waits long, even if
     * hundreds of others send without a pause.
     */
    private static final RecvByteBufAllocator FAIR_READS =
            new AdaptiveRecvByteBufAllocator(64, 1024, 4 * 1024).maxMessagesPerRead(1);

    /** The same for gRPC, where a call costs more time and fewer bytes. */
    private static final RecvByteBufAllocator FAIR_GRPC_READS =
            new AdaptiveRecvByteBufAllocator(64, 256, 512).maxMessagesPerRead(1);

    /**
     * Accepts up to 1,000 connections in a row before existing connections are served. Otherwise a new client
     * would wait behind all others that are connecting, since Netty accepts one connection at a time by default.
     */
    private static final RecvByteBufAllocator QUICK_ACCEPTS =
            new ServerChannelRecvByteBufAllocator().respectMaybeMoreData(false).maxMessagesPerRead(1_000);

    /**
     * The size of the kernel's buffers for a connection. By default they grow to megabytes when clients send much or do
     * not read. A thousand such clients use up the kernel's memory for TCP, and then it drops packets of all
     * connections.
     */
    private static final int SOCKET_BYTES = 64 * 1024;

    private NettyTransport() {}

    /** Creates event loops with threads of this name. */
    public static EventLoopGroup newLoops(int threads, String name) {
        return new MultiThreadIoEventLoopGroup(
                threads,
                new DefaultThreadFactory(name),
                Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    }

    /** Creates an event loop for a {@link JdkSocketListener}. */
    public static EventLoopGroup newJdkLoop(String name) {
        return new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory(name), NioIoHandler.newFactory());
    }

    /** Creates a listener for the loops of {@link #newLoops}. */
    public static ServerChannel newListener() {
        return Epoll.isAvailable() ? new EpollServerSocketChannel() : new NioServerSocketChannel();
    }

    /** Returns a bootstrap for connections to other servers. */
    public static Bootstrap connector(EventLoopGroup loops) {
        return new Bootstrap()
                .group(loops)
                .channel(Epoll.isAvailable() ? EpollSocketChannel.class : NioSocketChannel.class)
                .option(ChannelOption.TCP_NODELAY, true);
    }

    /** Returns a bootstrap with all socket options set. */
    public static ServerBootstrap bootstrap(EventLoopGroup loops) {
        return bootstrap(loops, newListener());
    }

    /** Returns a bootstrap for one listener, with all socket options set. */
    public static ServerBootstrap bootstrap(EventLoopGroup loops, ServerChannel listener) {
        ServerBootstrap bootstrap = new ServerBootstrap()
                .group(loops)
                .option(ChannelOption.SO_REUSEADDR, true)
                .option(ChannelOption.SO_BACKLOG, BACKLOG)
                .option(ChannelOption.RECVBUF_ALLOCATOR, QUICK_ACCEPTS)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childOption(ChannelOption.SO_RCVBUF, SOCKET_BYTES)
                .childOption(ChannelOption.SO_SNDBUF, SOCKET_BYTES)
                .childOption(ChannelOption.RECVBUF_ALLOCATOR, FAIR_READS)
                .childOption(ChannelOption.TCP_NODELAY, true);
        keepAliveTimes(Epoll.isAvailable() && !(listener instanceof JdkSocketListener))
                .forEach(bootstrap::childOption);
        ChannelFactory<ServerChannel> once = () -> listener;
        return bootstrap.channelFactory(once);
    }

    /** Makes the kernel end a connection soon if the client's machine dies. */
    public static void keepAlive(Channel channel) {
        channel.config().setOption(ChannelOption.SO_KEEPALIVE, true);
        keepAliveTimes(Epoll.isAvailable()).forEach(channel.config()::setOption);
    }

    /**
     * Returns a builder of a gRPC server that runs on the given event loops, with all socket options set.
     *
     * @param gate the handler that sees each connection first
     */
    public static NettyServerBuilder grpc(
            EventLoopGroup loops, ServerChannel listener, InetSocketAddress address, ChannelHandler gate) {
        NettyServerBuilder builder = NettyServerBuilder.forAddress(address)
                .bossEventLoopGroup(loops)
                .workerEventLoopGroup(loops)
                .channelFactory(() -> {
                    listener.pipeline().addLast(gate);
                    return listener;
                })
                .withOption(ChannelOption.SO_REUSEADDR, true)
                .withOption(ChannelOption.SO_BACKLOG, BACKLOG)
                .withOption(ChannelOption.RECVBUF_ALLOCATOR, QUICK_ACCEPTS)
                .withChildOption(ChannelOption.RECVBUF_ALLOCATOR, FAIR_GRPC_READS)
                .withChildOption(ChannelOption.SO_RCVBUF, SOCKET_BYTES)
                .withChildOption(ChannelOption.SO_SNDBUF, SOCKET_BYTES)
                .withChildOption(ChannelOption.TCP_NODELAY, true);
        // TCP keep-alive is not needed. HTTP/2 pings do the same, and they also detect a process that hangs.
        return builder;
    }

    private static Map<ChannelOption<Integer>, Integer> keepAliveTimes(boolean isEpoll) {
        return isEpoll
                ? Map.of(
                        EpollChannelOption.TCP_KEEPIDLE, KEEP_IDLE_SECONDS,
                        EpollChannelOption.TCP_KEEPINTVL, KEEP_INTERVAL_SECONDS,
                        EpollChannelOption.TCP_KEEPCNT, KEEP_PROBES)
                : Map.of(
                        NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE), KEEP_IDLE_SECONDS,
                        NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPINTERVAL), KEEP_INTERVAL_SECONDS,
                        NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPCOUNT), KEEP_PROBES);
    }
}
