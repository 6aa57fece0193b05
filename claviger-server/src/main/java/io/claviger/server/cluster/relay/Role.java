package io.claviger.server.cluster.relay;

import io.netty.channel.Channel;
import java.util.function.Consumer;

/** The role of a node, as it concerns one port for clients. */
public sealed interface Role {
    /**
     * This node leads.
     *
     * @param front serves a connection that has no event loop yet
     * @param self the port itself, for calls on HTTP connections that are older than this role
     */
    record Leading(Consumer<Channel> front, Target self) implements Role {}

    /** Another node leads, and has this port. */
    record Following(Target leader) implements Role {}

    /** This node has won an election, and starts its front. Clients wait for it. */
    record Elected() implements Role {}

    /** No leader is known, or it lacks this port. */
    record WithoutLeader() implements Role {}
}
