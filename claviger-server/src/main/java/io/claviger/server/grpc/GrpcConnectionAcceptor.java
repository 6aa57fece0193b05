package io.claviger.server.grpc;

import io.claviger.server.limits.ConnectionLimiter;
import io.claviger.server.limits.ConnectionLimiter.Slot;
import io.claviger.server.limits.ForcedClose;
import io.claviger.server.net.NettyTransport;
import io.claviger.server.security.ConnectionSecurityGuard;
import io.claviger.server.sequencer.StateMachineLoop;
import io.claviger.server.wire.NativeConnection;
import io.claviger.server.wire.NativeSessionRegistry;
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
 * Accepts or refuses new connections. Gives each accepted connection a slot in the connection limit, TLS, and limits
 * for its frames. Hands clients of the native protocol to that protocol's handler. Installed in the pipeline of the
 * listener. Thread-safe.
 */
@Sharable
final class GrpcConnectionAcceptor extends ChannelInboundHandlerAdapter {
    private final ConnectionSecurityGuard guard;
    private final OverLimitConnectionHandler refused;
    private final StateMachineLoop machine;
    private final @Nullable NativeSessionRegistry nativeSessions;
    private final Map<SocketAddress, AcceptedConnection> open = new ConcurrentHashMap<>();

    /** The connections that gRPC does not close: native ones, and those that have not sent a byte yet. */
    private final ChannelGroup outsideGrpc = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);

    private record AcceptedConnection(Channel channel, Slot slot, Optional<ProtocolDetector> detector) {}

    GrpcConnectionAcceptor(
            ConnectionSecurityGuard guard,
            OverLimitConnectionHandler refused,
            StateMachineLoop machine,
            @Nullable NativeSessionRegistry nativeSessions) {
        this.guard = guard;
        this.refused = refused;
        this.machine = machine;
        this.nativeSessions = nativeSessions;
    }

    int connections() {
        return open.size();
    }

    /** Returns the slot of a client's connection; null if the connection has ended. */
    @Nullable
    Slot slotOf(SocketAddress client) {
        AcceptedConnection connection = open.get(client);
        return connection == null ? null : connection.slot();
    }

    /** Closes the connection of a client. New calls are refused, but pending calls may still complete. */
    void disconnect(SocketAddress client) {
        AcceptedConnection connection = open.get(client);
        if (connection != null) {
            connection.channel().close();
        }
    }

    /** Records that a client has begun HTTP/2. Called on the event loop of its connection. */
    void ready(SocketAddress client) {
        AcceptedConnection connection = open.get(client);
        if (connection != null) {
            connection.detector().ifPresent(ProtocolDetector::endHandshake);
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
        Optional<Slot> slot =
                guard.connections().tryAdmit(client, GrpcLimits.CONNECTION_BYTES, () -> ForcedClose.closeSoon(channel));
        if (slot.isEmpty() && !refused.add(client, channel)) {
            return false;
        }
        Optional<ProtocolDetector> detector = newDetector(slot);
        slot.ifPresent(taken -> {
            AcceptedConnection connection = new AcceptedConnection(channel, taken, detector);
            open.put(client, connection);
            channel.closeFuture().addListener(closed -> {
                open.remove(client, connection);
                taken.release();
            });
        });
        channel.pipeline().addFirst(new Http2FrameLimiter(guard.backlog()));
        detector.ifPresent(handler -> channel.pipeline().addFirst(handler));
        return true;
    }

    private Optional<ProtocolDetector> newDetector(Optional<Slot> slot) {
        return Optional.ofNullable(nativeSessions)
                .map(sessions -> new ProtocolDetector(
                        outsideGrpc,
                        channel -> slot.ifPresentOrElse(
                                taken -> serveNative(sessions, channel, taken),
                                () -> OverLimitConnectionHandler.refuseNative(channel))));
    }

    private void serveNative(NativeSessionRegistry sessions, Channel channel, Slot slot) {
        slot.resize(ConnectionLimiter.PLAIN_BYTES);
        NettyTransport.keepAlive(channel);
        channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        channel.pipeline().addLast(new NativeConnection(sessions, machine, guard, channel, slot));
    }
}
