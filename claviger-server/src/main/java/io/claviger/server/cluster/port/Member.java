package io.claviger.server.cluster.port;

import io.claviger.ServerAddress;

/**
 * A member of a cluster.
 *
 * @param peer the id of the member. It begins with the name of the node, and is new with each new data directory
 * @param address the address at which other nodes reach the member
 */
public record Member(String peer, ServerAddress address) {
    /** Returns the name of the node. */
    public String node() {
        return nodeOf(peer);
    }

    /** Returns the name of the node with an id. */
    public static String nodeOf(String peer) {
        return peer.substring(0, peer.indexOf('-'));
    }
}
