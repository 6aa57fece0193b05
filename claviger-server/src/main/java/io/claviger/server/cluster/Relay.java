package io.claviger.server.cluster;

import io.claviger.server.net.Front;
import io.claviger.server.net.Transport;
import io.claviger.server.security.Guard;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Takes the place of a front on a node that does not lead its cluster. It passes all bytes of its clients on to the same
 * front of the leader, and back. So clients can use any node, and the leader alone decides. Thread-safe.
 */
// Netty's futures need no check: a failed operation closes the channel.
@SuppressWarnings("FutureReturnValueIgnored")
public final class Relay implements Front {
    /** How long a new client waits for the cluster to have a leader. */
    private static final long ELECTION_MILLIS = 3_000;

    private static final long RETRY_MILLIS = 50;
    private static final int CONNECT_MILLIS = 2_000;

    private final String name;
    private final Guard guard;
    private final ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);
    private final Channel listener;
    private volatile @Nullable InetSocketAddress leader;

    /**
     * Starts to listen. <b>Blocks</b> until the address is bound.
     *
     * @param name the name of the front that this relay replaces
     * @throws IOException if the address cannot be bound
     */
    public Relay(String name, Guard guard, ServerBootstrap bootstrap, InetSocketAddress address) throws IOException {
        this.name = name;
        this.guard = guard;
        ChannelFuture bound = bootstrap
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel client) {
                        accepted(client);
                    }
                })
                .bind(address)
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            Throwable failure = bound.cause();
            throw failure instanceof IOException known ? known : new IOException(String.valueOf(failure), failure);
        }
        listener = bound.channel();
    }

    /** Passes new clients on to this address of the leader, and closes the connections to another one. */
    public void leadTo(@Nullable InetSocketAddress address) {
        InetSocketAddress former = leader;
        leader = address;
        // Without a former leader, all clients still wait for one.
        if (former != null && !former.equals(address)) {
            // The group itself stays open. Otherwise it would close new clients too.
            connections.forEach(Channel::close);
        }
    }

    private void accepted(Channel client) {
        connections.add(client);
        guard.places()
                .enter(client.remoteAddress(), client::close)
                .ifPresentOrElse(
                        place -> {
                            // The leader checks the password, so this node cannot.
                            place.passwordAccepted();
                            client.closeFuture().addListener(closed -> place.leave());
                            Passing fromClient = new Passing(client);
                            client.pipeline().addLast(fromClient);
                            connect(fromClient, System.nanoTime());
                        },
                        client::close);
    }

    private void connect(Passing fromClient, long sinceNanos) {
        Channel client = fromClient.self;
        InetSocketAddress address = leader;
        if (address != null) {
            Transport.connector(client.eventLoop())
                    .option(ChannelOption.AUTO_READ, false)
                    .option(ChannelOption.ALLOW_HALF_CLOSURE, true)
                    .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
                    .handler(new ChannelInitializer<Channel>() {
                        @Override
                        protected void initChannel(Channel toLeader) {
                            toLeader.pipeline().addLast(new Passing(toLeader));
                        }
                    })
                    .connect(address)
                    .addListener((ChannelFutureListener) connected -> {
                        Channel toLeader = connected.channel();
                        if (connected.isSuccess() && client.isActive()) {
                            toLeader.pipeline().get(Passing.class).begin(client);
                            fromClient.begin(toLeader);
                        } else {
                            toLeader.close();
                            client.close();
                        }
                    });
        } else if (System.nanoTime() - sinceNanos < TimeUnit.MILLISECONDS.toNanos(ELECTION_MILLIS)) {
            client.eventLoop().schedule(() -> connect(fromClient, sinceNanos), RETRY_MILLIS, TimeUnit.MILLISECONDS);
        } else {
            client.close();
        }
    }

    /**
     * Passes the bytes of one side on to the other. Reads more only when they are written, so a slow side needs no
     * memory. If a client ends its output early, Netty reads its bytes before the leader is connected. They are kept
     * until then.
     */
    private static final class Passing extends ChannelInboundHandlerAdapter {
        private final Channel self;
        private final CompositeByteBuf early = Unpooled.compositeBuffer();
        private boolean endedEarly;
        private @Nullable Channel other;

        Passing(Channel self) {
            this.self = self;
        }

        /** Begins to pass bytes on. Called on the event loop of both sides. */
        void begin(Channel target) {
            other = target;
            target.writeAndFlush(early).addListener(written -> {
                if (!written.isSuccess()) {
                    self.close();
                } else if (endedEarly) {
                    end(target);
                } else {
                    self.read();
                }
            });
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            ByteBuf bytes = (ByteBuf) message;
            Channel target = other;
            if (target == null) {
                early.addComponent(true, bytes);
                return;
            }
            target.writeAndFlush(bytes).addListener(written -> {
                if (written.isSuccess()) {
                    self.read();
                } else {
                    self.close();
                }
            });
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            if (event instanceof ChannelInputShutdownEvent) {
                Channel target = other;
                if (target == null) {
                    endedEarly = true;
                } else {
                    end(target);
                }
            }
        }

        private void end(Channel target) {
            if (((DuplexChannel) target).isInputShutdown()) {
                // Both sides have sent everything. Netty would keep the channels open.
                self.close();
            } else {
                ((DuplexChannel) target).shutdownOutput();
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            Channel target = other;
            if (target == null) {
                early.release();
            } else {
                target.close();
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable reset) {
            ctx.close();
        }
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public InetSocketAddress address() {
        return (InetSocketAddress) listener.localAddress();
    }

    @Override
    public int connections() {
        return connections.size();
    }

    @Override
    public void close(long stepMillis) {
        listener.close().awaitUninterruptibly(stepMillis);
        connections.close().awaitUninterruptibly(stepMillis);
    }
}
