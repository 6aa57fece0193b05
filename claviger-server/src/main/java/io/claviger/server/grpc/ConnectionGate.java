package io.claviger.server.grpc;

import io.claviger.server.limits.Dropping;
import io.claviger.server.limits.Places;
import io.claviger.server.limits.Places.Place;
import io.claviger.server.net.Transport;
import io.claviger.server.security.Guard;
import io.claviger.server.sequencer.MachineLoop;
import io.claviger.server.wire.NativeConnection;
import io.claviger.server.wire.NativeSessions;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.net.SocketAddress;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Accepts or refuses new connections. Gives each accepted connection a place in the connection limit, TLS, and limits
 * for its frames. Passes clients of the native protocol on to that protocol. Installed in the pipeline of the listener.
 * Thread-safe.
 */
@Sharable
final class ConnectionGate extends ChannelInboundHandlerAdapter {
    private final Guard guard;
    private final RefusedConnections refused;
    private final MachineLoop machine;
    private final @Nullable NativeSessions natives;
    private final Map<SocketAddress, Connection> open = new ConcurrentHashMap<>();

    /** The connections that gRPC does not close: native ones, and those that have not sent a byte yet. */
    private final ChannelGroup outsideGrpc = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);

    private record Connection(Channel channel, Place place, Optional<ProtocolChoice> choice) {}

    ConnectionGate(Guard guard, RefusedConnections refused, MachineLoop machine, @Nullable NativeSessions natives) {
        this.guard = guard;
        this.refused = refused;
        this.machine = machine;
        this.natives = natives;
    }

    int connections() {
        return open.size();
    }

    /** Returns the place of a client's connection; null if the connection has ended. */
    @Nullable
    Place placeOf(SocketAddress client) {
        Connection connection = open.get(client);
        return connection == null ? null : connection.place();
    }

    /** Closes the connection of a client. New calls are refused, but pending calls may still be answered. */
    void disconnect(SocketAddress client) {
        Connection connection = open.get(client);
        if (connection != null) {
            connection.channel().close();
        }
    }

    /** Records that a client has begun HTTP/2. Called on the event loop of its connection. */
    void ready(SocketAddress client) {
        Connection connection = open.get(client);
        if (connection != null) {
            connection.choice().ifPresent(ProtocolChoice::endHandshake);
        }
    }

    /** Closes the connections that gRPC does not have, including later ones. <b>Blocks</b> at most for the given time. */
    void closeOutsideGrpc(long millis) {
        outsideGrpc.close().awaitUninterruptibly(millis);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object accepted) {
        Channel channel = (Channel) accepted;
        SocketAddress client = channel.remoteAddress();
        // The address is null if the client has already disconnected.
        if (client == null || !admit(client, channel)) {
            channel.unsafe().closeForcibly();
            return;
        }
        guard.encryptGrpc(channel);
        context.fireChannelRead(channel);
    }

    /** Prepares a connection for its calls, or for their refusal. Returns false if it must be closed at once. */
    private boolean admit(SocketAddress client, Channel channel) {
        Optional<Place> place =
                guard.places().enter(client, GrpcLimits.CONNECTION_BYTES, () -> Dropping.closeSoon(channel));
        if (place.isEmpty() && !refused.add(client, channel)) {
            return false;
        }
        Optional<ProtocolChoice> choice = choice(place);
        place.ifPresent(taken -> {
            Connection connection = new Connection(channel, taken, choice);
            open.put(client, connection);
            channel.closeFuture().addListener(closed -> {
                open.remove(client, connection);
                taken.leave();
            });
        });
        channel.pipeline().addFirst(new FrameLimits(guard.backlog()));
        choice.ifPresent(handler -> channel.pipeline().addFirst(handler));
        return true;
    }

    private Optional<ProtocolChoice> choice(Optional<Place> place) {
        return Optional.ofNullable(natives)
                .map(sessions -> new ProtocolChoice(
                        outsideGrpc,
                        channel -> place.ifPresentOrElse(
                                taken -> serveNative(sessions, channel, taken),
                                () -> RefusedConnections.refuseNative(channel))));
    }

    private void serveNative(NativeSessions sessions, Channel channel, Place place) {
        place.resize(Places.PLAIN_BYTES);
        Transport.keepAlive(channel);
        channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        channel.pipeline()
                .addLast(new NativeConnection(
                        sessions, machine, guard.password(), false, channel, place, guard.backlog()));
    }
}
