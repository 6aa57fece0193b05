package io.claviger.server.admin;

import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Reports the nodes of the cluster to administrators, and handles their requests to change its members. */
public interface ClusterControl {
    /** The implementation for a server without a cluster. */
    ClusterControl NONE = new ClusterControl() {
        @Override
        public CompletionStage<Response.Nodes> manageNodes(Request.ManageNodes request) {
            return CompletableFuture.completedFuture(
                    new Response.Nodes(request.sequence(), List.of(), "this server is not a node of a cluster"));
        }

        @Override
        public List<NodeStatus> nodes() {
            return List.of();
        }
    };

    /** Handles a request. Must not block. */
    CompletionStage<Response.Nodes> manageNodes(Request.ManageNodes request);

    /** Makes the nodes compare their states. Must not block. */
    default CompletionStage<Response.Comparison> compare(Request.CompareStates request) {
        return CompletableFuture.completedFuture(
                new Response.Comparison(request.sequence(), 0, List.of(), "this server is not a node of a cluster"));
    }

    /** Returns the names of the nodes whose state differs from that of the majority, as the comparisons have found. */
    default Set<String> differingNodes() {
        return Set.of();
    }

    /** Returns the nodes as the leader knows them, without querying them; empty without a cluster. */
    List<NodeStatus> nodes();

    /** Queries the nodes for their status. The stage completes when all have responded, or after half a second. */
    default CompletionStage<Void> refresh() {
        return CompletableFuture.completedFuture(null);
    }

    /** Returns the nodes with the states that their last responses show. */
    default List<Response.Node> states() {
        return List.of();
    }

    /** Returns how many healthy nodes may stop. It is negative if they are no quorum. */
    default int spareNodes() {
        return 0;
    }

    /** Returns why this node confirms no changes or serves no clients; empty if it does both. Never blocks. */
    default Optional<String> notReadyReason() {
        return Optional.empty();
    }

    /** Returns the statistics of this node; empty without a cluster. Never blocks. */
    default Optional<LocalNodeStats> localStats() {
        return Optional.empty();
    }

    /**
     * Returns the metrics of this process in the text format of Prometheus. It needs neither a leader nor the disk.
     *
     * @param certificateExpiry when each certificate in use expires, by its purpose
     */
    default String nodeMetrics(Map<String, Instant> certificateExpiry) {
        return NodeMetrics.text(localStats(), notReadyReason().isEmpty(), certificateExpiry);
    }

    /**
     * The statistics of this node.
     *
     * @param elections the terms with a leader that it has seen since its start
     * @param lag the committed entries that it knows of, but has not stored
     */
    record LocalNodeStats(
            String name,
            boolean leads,
            boolean hasLeader,
            long term,
            long elections,
            long lag,
            long diskNanos,
            boolean diskFull) {}

    /**
     * The status that only a node itself knows.
     *
     * @param diskNanos how long its recent writes to the log took; 0 if there were none
     * @param commit the commit of its build; empty if that is unknown
     */
    record NodeVitals(long uptimeNanos, long diskNanos, boolean diskFull, String version, String commit) {}

    /**
     * A node of the cluster.
     *
     * @param row its state, as {@code claviger cluster status} shows it
     * @param responsive whether it responds to the leader
     * @param silentMillis how long ago the node responded to the leader
     * @param entry the number of the last log entry that the node has acknowledged
     * @param vitals empty if it has not responded to the last query
     */
    record NodeStatus(
            Response.Node row,
            boolean leads,
            boolean responsive,
            long silentMillis,
            long entry,
            Optional<NodeVitals> vitals) {
        public String name() {
            return row.name();
        }
    }
}
