package io.claviger.server;

import io.claviger.server.history.History;
import io.claviger.server.net.Front;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** The part of a server that answers clients, either alone or together with other nodes. Thread-safe. */
interface Service {
    /**
     * Starts to accept clients. <b>Blocks</b> until the addresses are bound.
     *
     * @throws ServerStartException if an address cannot be used. Then {@link #close} must follow
     */
    void open() throws ServerStartException;

    List<Front> fronts();

    /** Returns the file of the socket for administration on the same machine; empty if there is none. */
    Optional<Path> socketFile();

    /**
     * Asks the server that leads the cluster to exchange events, see {@link History#exchange}. <b>Blocks</b> for a few
     * seconds at most.
     *
     * @return the answer; empty if this server leads, or belongs to no cluster
     */
    default Optional<String> askLeader(Supplier<String> events) throws IOException {
        return Optional.empty();
    }

    /** Ends all connections and releases the state. <b>Blocks</b> for a few steps of this length at most. */
    void close(long stepMillis);
}
