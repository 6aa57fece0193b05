package io.claviger.server.cluster.relay;

import io.claviger.server.cluster.relay.LeaderRoute.RolePeriod;
import io.claviger.server.limits.ConnectionLimiter.Slot;
import io.claviger.server.limits.RelayedClientRegistry;
import io.claviger.server.net.Front;
import io.claviger.server.security.ConnectionSecurityGuard;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client port of a cluster node, which routes each connection to this node or to the leader. It stays bound while the
 * node runs, and the {@link ClientPortRole} decides who serves a new connection. Thread-safe.
 *
 * <ul>
 *   <li>The leader hands it to its front.
 *   <li>A follower relays its bytes to the same port of the leader, and back. So the leader alone decides.
 *   <li>During an election, it waits. If that takes long, the standby front reports the reason to the client.
 *   <li>An HTTP connection goes to the standby front at once, unless this node leads. That front forwards each call.
 * </ul>
 *
 * <p>A connection gets no event loop until that is decided, so each front finds it as if it had accepted it.
 */
// Netty's futures need no check: a failed operation closes the channel.
@SuppressWarnings("FutureReturnValueIgnored")
public final class RoutingClientPort implements Front {
    /** How long a client may stay with the front that explains an outage. Its next connection may reach the leader. */
    private static final long STANDBY_TIMEOUT_SECONDS = 10;

    private final String name;
    private final ConnectionSecurityGuard guard;
    private final LeaderRoute route;
    private final Channel listener;
    private final ChannelGroup relayed = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);
    private final Set<PendingConnection> waiting = ConcurrentHashMap.newKeySet();
    private volatile @Nullable Consumer<Channel> standby;

    /**
     * Binds the port, and <b>blocks</b> until then. Clients wait in the kernel until {@link #start}.
     *
     * @param name the name of its fronts
     * @throws IOException if the address cannot be bound
     */
    public RoutingClientPort(
            String name,
            ConnectionSecurityGuard guard,
            ServerBootstrap bootstrap,
            InetSocketAddress address,
            LeaderRoute route)
            throws IOException {
        this.name = name;
        this.guard = guard;
        this.route = route;
        ChannelFuture bound = bootstrap
                .option(ChannelOption.AUTO_READ, false)
                .handler(new ChannelInboundHandlerAdapter() {
                    @Override
                    public void channelRead(ChannelHandlerContext context, Object client) {
                        accepted(context, (Channel) client);
                    }
                })
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel client) {
                        relayed.add(client);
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

    /** Accepts clients from now on. The standby front has no engine, and runs as long as this port. */
    public void start(Consumer<Channel> standbyFront) {
        standby = standbyFront;
        listener.config().setAutoRead(true);
    }

    /** Returns the route to the leader, which has the role. */
    public LeaderRoute route() {
        return route;
    }

    private void accepted(ChannelHandlerContext acceptor, Channel client) {
        Consumer<Channel> front = ownFront(route.role());
        if (front != null) {
            front.accept(client);
            return;
        }
        // An address is null if the client has already disconnected.
        Optional<Slot> slot = client.remoteAddress() == null || client.localAddress() == null
                ? Optional.empty()
                : guard.connections().tryAdmit(client.remoteAddress(), () -> {});
        if (slot.isEmpty()) {
            client.unsafe().closeForcibly();
            return;
        }
        slot.get().markRelayed();
        PendingConnection pending = new PendingConnection(acceptor, client, slot.get());
        waiting.add(pending);
        guard.localUsers().of(client.localAddress(), client.remoteAddress()).thenAccept(user -> {
            pending.isOrdinaryUser = user.get().isLocalUser();
            route.await(pending.loop, pending);
        });
    }

    private @Nullable Consumer<Channel> ownFront(ClientPortRole role) {
        if (role instanceof ClientPortRole.Leading leading) {
            return leading.front();
        }
        return route.forwardsCalls(role) ? standby : null;
    }

    /** A new connection that waits to be routed. It belongs to the thread that removes it from {@link #waiting}. */
    private final class PendingConnection implements LeaderRoute.WaitingClient {
        private final EventLoop loop = route.nextLoop();
        private final ChannelHandlerContext acceptor;
        private final Channel client;
        private final Slot slot;
        private volatile boolean isOrdinaryUser;

        PendingConnection(ChannelHandlerContext acceptor, Channel client, Slot slot) {
            this.acceptor = acceptor;
            this.client = client;
            this.slot = slot;
        }

        @Override
        public void attempt(RolePeriod period, Runnable retry) {
            Consumer<Channel> front = ownFront(period.role);
            if (front != null) {
                handTo(front);
            } else if (period.role instanceof ClientPortRole.Following following) {
                LeaderEndpoint leader = following.leader();
                route.connect(
                        period,
                        leader,
                        loop,
                        host(client.localAddress()),
                        retry,
                        opened -> acceptor.executor().execute(() -> relay(opened, leader.key())));
            } else {
                retry.run();
            }
        }

        private void relay(Channel leader, String key) {
            if (!listener.isOpen() || !waiting.remove(this)) {
                leader.close();
                return;
            }
            InetAddress from = host(client.remoteAddress());
            leader.write(Unpooled.wrappedBuffer(
                    isOrdinaryUser
                            ? RelayedClientRegistry.ordinaryUserHeader(key, from)
                            : RelayedClientRegistry.header(key, from)));
            onEventLoop(() -> {
                client.closeFuture().addListener(closed -> slot.release());
                client.pipeline().addLast(new RelayLoopGuard(), new RelayHandler(client));
                client.eventLoop().execute(() -> RelayHandler.join(client, leader));
            });
            acceptor.fireChannelRead(client);
        }

        @Override
        public void giveUp(RolePeriod period) {
            onEventLoop(() -> {
                period.connections.add(client);
                Future<?> timeout =
                        client.eventLoop().schedule(() -> client.close(), STANDBY_TIMEOUT_SECONDS, TimeUnit.SECONDS);
                client.closeFuture().addListener(closed -> timeout.cancel(false));
            });
            handTo(Objects.requireNonNull(standby));
        }

        /** Runs an action when the connection has got its event loop. */
        private void onEventLoop(Runnable action) {
            client.pipeline().addLast(new ChannelInboundHandlerAdapter() {
                @Override
                public void channelRegistered(ChannelHandlerContext context) {
                    context.fireChannelRegistered();
                    context.pipeline().remove(this);
                    action.run();
                }
            });
        }

        private void handTo(Consumer<Channel> front) {
            if (waiting.remove(this)) {
                slot.release();
                front.accept(client);
            }
        }
    }

    private static InetAddress host(SocketAddress address) {
        return ((InetSocketAddress) address).getAddress();
    }

    /**
     * Closes the connections of other followers, which still assume that this node is the leader. The leader would read
     * their header as a request, and would respond that the client has the wrong port.
     */
    private static final class RelayLoopGuard extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            ByteBuf first = (ByteBuf) message;
            if (first.getByte(first.readerIndex()) == RelayedClientRegistry.FIRST_BYTE) {
                first.release();
                context.close();
            } else {
                context.fireChannelRead(first);
                context.pipeline().remove(this);
            }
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

    /** Counts the connections that no front of this node has. */
    @Override
    public int connections() {
        return waiting.size() + relayed.size();
    }

    @Override
    public void close(long stepMillis) {
        listener.close().awaitUninterruptibly(stepMillis);
        route.switchTo(new ClientPortRole.WithoutLeader());
        waiting.forEach(pending -> pending.handTo(client -> client.unsafe().closeForcibly()));
        relayed.close().awaitUninterruptibly(stepMillis);
    }
}
