package io.claviger.server.cluster.relay;

import io.claviger.ServerAddress;
import io.claviger.server.cluster.port.PeerTransport;
import io.netty.channel.Channel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Tunnels the connections of clients through the port for nodes, if the leader listens for clients only on the loopback
 * address of its host, or is behind NAT. That costs more than a direct connection, but serves the local clients of
 * every node. Thread-safe.
 */
// Netty's futures need no check: a failed operation closes the channel.
@SuppressWarnings("FutureReturnValueIgnored")
public final class ClientTunnels {
    private final PeerTransport port;
    private final Function<String, Optional<InetSocketAddress>> fronts;

    /** Accepts tunnels from now on. {@code fronts} returns the address of a port for clients by its name. */
    public ClientTunnels(PeerTransport port, Function<String, Optional<InetSocketAddress>> fronts) {
        this.port = port;
        this.fronts = fronts;
        port.acceptStreams(this::accepted);
    }

    /** Connects to a front of the leader. The channel is like that of {@link RelayHandler#connect}. */
    public CompletionStage<Channel> open(ServerAddress leader, String front) {
        return port.openStream(leader, front, RelayHandler::new);
    }

    private RelayHandler accepted(String front, Channel tunnel) {
        // Later, because the handler is not in the pipeline yet.
        tunnel.eventLoop()
                .execute(() -> fronts.apply(front).ifPresentOrElse(address -> connect(tunnel, address), tunnel::close));
        return new RelayHandler(tunnel);
    }

    private static void connect(Channel tunnel, InetSocketAddress front) {
        InetAddress local = ((InetSocketAddress) tunnel.localAddress()).getAddress();
        RelayHandler.connect(tunnel.eventLoop(), front, local, opening -> {}).whenComplete((opened, failure) -> {
            if (failure == null) {
                RelayHandler.join(tunnel, opened);
            } else {
                tunnel.close();
            }
        });
    }
}
