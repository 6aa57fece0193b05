package io.claviger.server.admin;

import io.claviger.server.history.History;
import io.claviger.server.net.Front;
import java.util.List;

/**
 * Information about a server that its engine does not have.
 *
 * @param version the version of Claviger
 * @param durability {@code durable} if the state survives a crash, {@code volatile} if it does not
 * @param startedNanos when the server started, on the clock of {@link System#nanoTime()}
 * @param fronts the open fronts; more may be added while the server starts
 * @param history what happened to the locks
 * @param cluster answers requests about the cluster
 */
public record ServerStatus(
        String version,
        String durability,
        long startedNanos,
        List<Front> fronts,
        History history,
        ClusterControl cluster) {}
