package io.claviger.server;

import io.claviger.engine.LockMachine;
import io.claviger.server.history.HistoryReplicator;
import io.claviger.server.net.Front;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** The part of a server that serves clients, either alone or together with other nodes. Thread-safe. */
interface ClientFacingService {
    /**
     * Starts to accept clients. <b>Blocks</b> until the addresses are bound.
     *
     * @throws ServerStartException if an address cannot be used. Then {@link #close} must follow
     */
    void open() throws ServerStartException;

    List<Front> fronts();

    /** Returns the file of the socket for administration on the same machine; empty if there is none. */
    Optional<Path> socketFile();

    /** Returns the other nodes, with which this server shares its history. Valid after {@link #open}. */
    default HistoryReplicator.ClusterPeers nodes() {
        return HistoryReplicator.ClusterPeers.NONE;
    }

    /** Lets a reader see this server's own state, now or soon. May <b>block</b>. Valid after {@link #open}. */
    void peek(Consumer<LockMachine> reader);

    /** Ends all connections and releases the state. <b>Blocks</b> for a few steps of this length at most. */
    void close(long stepMillis);
}
