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

/** Tells administrators about the nodes of the cluster, and lets nodes in. */
public interface ClusterControl {
    /** Answers for a server without a cluster. */
    ClusterControl NONE = new ClusterControl() {
        @Override
        public CompletionStage<Response.Nodes> answer(Request.ManageNodes request) {
            return CompletableFuture.completedFuture(
                    new Response.Nodes(request.sequence(), List.of(), "this server is not a node of a cluster"));
        }

        @Override
        public List<Node> nodes() {
            return List.of();
        }
    };

    /** Answers a request. Must not block. */
    CompletionStage<Response.Nodes> answer(Request.ManageNodes request);

    /** Makes the nodes compare their states. Must not block. */
    default CompletionStage<Response.Comparison> compare(Request.CompareStates request) {
        return CompletableFuture.completedFuture(
                new Response.Comparison(request.sequence(), 0, List.of(), "this server is not a node of a cluster"));
    }

    /** Returns the names of the nodes whose state differs from that of the majority, as the comparisons have found. */
    default Set<String> differing() {
        return Set.of();
    }

    /** Returns the nodes as the leader knows them, without asking them; empty without a cluster. */
    List<Node> nodes();

    /** Asks the nodes about themselves. The stage completes when all have answered, or after half a second. */
    default CompletionStage<Void> refresh() {
        return CompletableFuture.completedFuture(null);
    }

    /** Returns the nodes with the states that their last answers show. */
    default List<Response.Node> states() {
        return List.of();
    }

    /** Returns how many healthy nodes may stop. It is negative if they are no majority. */
    default int spare() {
        return 0;
    }

    /** Returns why this node confirms no changes or serves no clients; empty if it does both. Never blocks. */
    default Optional<String> unready() {
        return Optional.empty();
    }

    /** Returns the figures of this node; empty without a cluster. Never blocks. */
    default Optional<OwnFigures> ownFigures() {
        return Optional.empty();
    }

    /**
     * Returns the metrics of this process in the text format of Prometheus. It needs neither a leader nor the disk.
     *
     * @param certificateExpiry when each certificate in use expires, by its purpose
     */
    default String nodeMetrics(Map<String, Instant> certificateExpiry) {
        return NodeMetrics.text(ownFigures(), unready().isEmpty(), certificateExpiry);
    }

    /**
     * The figures of this node.
     *
     * @param elections the terms with a leader that it has seen since its start
     * @param lag the confirmed entries that it has heard of, and not stored
     */
    record OwnFigures(
            String name,
            boolean leads,
            boolean hasLeader,
            long term,
            long elections,
            long lag,
            long diskNanos,
            boolean diskFull) {}

    /**
     * The facts that only a node itself knows.
     *
     * @param diskNanos how long its recent writes to the log took; 0 if there were none
     * @param commit the commit of its build; empty if that is unknown
     */
    record Vitals(long uptimeNanos, long diskNanos, boolean diskFull, String version, String commit) {}

    /**
     * A node of the cluster.
     *
     * @param row its state, as {@code claviger cluster status} shows it
     * @param answers whether it answers the leader
     * @param silentMillis how long ago the node answered the leader
     * @param entry the number of the last log entry that the node has confirmed
     * @param vitals empty if it has not answered the last query
     */
    record Node(
            Response.Node row, boolean leads, boolean answers, long silentMillis, long entry, Optional<Vitals> vitals) {
        public String name() {
            return row.name();
        }
    }
}
