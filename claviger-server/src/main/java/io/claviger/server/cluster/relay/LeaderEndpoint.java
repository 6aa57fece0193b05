package io.claviger.server.cluster.relay;

import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * A client port of the leader, and how this node reaches it.
 *
 * @param key the leader's key, see {@link io.claviger.server.limits.RelayedClientRegistry}
 * @param takesCalls whether this node may forward single HTTP calls to it, instead of whole connections
 * @param tunnel opens a connection through the port for nodes; empty if the address can be reached directly
 */
public record LeaderEndpoint(
        InetSocketAddress address,
        String key,
        boolean takesCalls,
        Optional<Supplier<CompletionStage<Channel>>> tunnel) {}
