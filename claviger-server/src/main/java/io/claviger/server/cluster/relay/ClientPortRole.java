package io.claviger.server.cluster.relay;

import io.netty.channel.Channel;
import java.util.function.Consumer;

/** The role of a node, as it concerns one port for clients. */
public sealed interface ClientPortRole {
    /**
     * This node leads.
     *
     * @param front serves a connection that has no event loop yet
     * @param self the port itself, for calls on HTTP connections that are older than this role
     */
    record Leading(Consumer<Channel> front, LeaderEndpoint self) implements ClientPortRole {}

    /** Another node leads, and has this port. */
    record Following(LeaderEndpoint leader) implements ClientPortRole {}

    /** This node has won an election, and starts its front. Clients wait for it. */
    record Elected() implements ClientPortRole {}

    /** No leader is known, or it lacks this port. */
    record WithoutLeader() implements ClientPortRole {}
}
