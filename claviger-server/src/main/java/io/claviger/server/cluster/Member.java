package io.claviger.server.cluster;

import io.claviger.ServerAddress;

/**
 * A member of a cluster.
 *
 * @param peer the id of the member. It begins with the name of the node, and is new with each new data directory
 * @param address the address at which other nodes reach the member
 */
record Member(String peer, ServerAddress address) {
    /** Returns the name of the node. */
    String node() {
        return nodeOf(peer);
    }

    /** Returns the name of the node with an id. */
    static String nodeOf(String peer) {
        return peer.substring(0, peer.indexOf('-'));
    }
}
