package io.claviger.server.cluster.relay;

import io.claviger.server.net.NettyTransport;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Relays the bytes of one channel to another. Reads more only when they are written, so a slow side needs no
 * memory. If a client ends its output early, Netty reads its bytes before the leader is connected. They are kept
 * until then.
 */
// Netty's futures need no check: a failed operation closes the channel.
@SuppressWarnings("FutureReturnValueIgnored")
final class RelayHandler extends ChannelInboundHandlerAdapter {

    private final Channel self;
    private final CompositeByteBuf earlyBytes = Unpooled.compositeBuffer();
    private boolean inputEnded;
    private @Nullable Channel other;

    RelayHandler(Channel self) {
        this.self = self;
    }

    /** Begins to relay bytes in both directions. Both channels have this handler, unless they are closed. */
    static void join(Channel one, Channel another) {
        begin(one, another);
        begin(another, one);
    }

    private static void begin(Channel from, Channel to) {
        if (!from.eventLoop().inEventLoop()) {
            from.eventLoop().execute(() -> begin(from, to));
            return;
        }
        RelayHandler handler = from.pipeline().get(RelayHandler.class);
        if (handler == null || !from.isActive()) {
            to.close();
        } else {
            handler.begin(to);
        }
    }

    /**
     * Connects to a port. The channel has this handler, and reads nothing until {@link #join}.
     *
     * @param local the address that the client has used. A port of this node that listens on all addresses must see it
     * @param prepare gets the channel before it connects
     */
    static CompletionStage<Channel> connect(
            EventLoop loop, InetSocketAddress port, InetAddress local, Consumer<Channel> prepare) {
        InetSocketAddress address =
                port.getAddress().isAnyLocalAddress() ? new InetSocketAddress(local, port.getPort()) : port;
        CompletableFuture<Channel> result = new CompletableFuture<>();
        NettyTransport.connector(loop)
                .option(ChannelOption.AUTO_READ, false)
                .option(ChannelOption.AUTO_CLOSE, false)
                .option(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel opened) {
                        opened.pipeline().addLast(new RelayHandler(opened));
                        prepare.accept(opened);
                    }
                })
                .connect(address)
                .addListener((ChannelFutureListener) connected -> {
                    if (connected.isSuccess()) {
                        result.complete(connected.channel());
                    } else {
                        result.completeExceptionally(connected.cause());
                    }
                });
        return result;
    }

    private void begin(Channel target) {
        other = target;
        boolean hasEnded = inputEnded;
        target.writeAndFlush(earlyBytes).addListener(written -> {
            if (!written.isSuccess()) {
                self.close();
            } else if (hasEnded) {
                end(target);
            } else {
                readMore();
            }
        });
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        Channel target = other;
        if (target == null) {
            earlyBytes.addComponent(true, bytes);
            return;
        }
        target.writeAndFlush(bytes).addListener(written -> {
            // A server that refuses a long request closes early. The end of its response then ends both connections.
            if (written.isSuccess() || (target.isActive() && !target.config().isAutoClose())) {
                readMore();
            } else {
                self.close();
            }
        });
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            Channel target = other;
            inputEnded = true;
            if (target != null) {
                end(target);
            }
        }
    }

    /** Netty's epoll transport fails a read after the end of the input, and closes the channel. */
    private void readMore() {
        if (!self.eventLoop().inEventLoop()) {
            self.eventLoop().execute(this::readMore);
        } else if (!inputEnded) {
            self.read();
        }
    }

    /** Ends the output of the other side, after all bytes are written. */
    private void end(Channel target) {
        target.writeAndFlush(Unpooled.EMPTY_BUFFER)
                .addListener(written -> ((DuplexChannel) target)
                        .shutdownOutput()
                        .addListener(ended -> {
                            if (!ended.isSuccess() || ((DuplexChannel) self).isOutputShutdown()) {
                                // Both sides have sent everything. Netty would keep the channels open.
                                self.close();
                            }
                        }));
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        Channel target = other;
        if (target == null) {
            earlyBytes.release();
        } else {
            target.close();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable reset) {
        ctx.close();
    }
}
