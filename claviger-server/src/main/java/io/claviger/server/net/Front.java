package io.claviger.server.net;

import java.net.InetSocketAddress;

/** A listener for the clients of one protocol. Translates their requests into commands for the engine. Thread-safe. */
public interface Front {

    /** Returns the name of the front for messages, such as {@code gRPC}. */
    String name();

    /** Returns the address on which the front listens, with the actual port. */
    InetSocketAddress address();

    /** Returns the number of open connections. */
    int connections();

    /**
     * Stops listening and closes all connections.
     *
     * @param stepMillis how long each of the two steps may take at most
     */
    void close(long stepMillis);
}
