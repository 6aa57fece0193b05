package io.claviger.server.admin;

import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.util.List;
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

    /** Returns the last answer of a node; empty if it has not answered the last question. */
    default Optional<Vitals> vitals(String node) {
        return Optional.empty();
    }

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
     * @param address the address for other nodes
     * @param silentMillis how long ago the node answered the leader
     * @param entry the number of the last log entry that the node has confirmed
     */
    record Node(String name, String address, boolean leads, long silentMillis, long entry) {
        /** Without an answer for 2 s, a node counts as failed. It answers four times a second otherwise. */
        private static final long FAILED_MILLIS = 2_000;

        /** Returns whether the node answers the leader. */
        public boolean answers() {
            return silentMillis < FAILED_MILLIS;
        }
    }
}
