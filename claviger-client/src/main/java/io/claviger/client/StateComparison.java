package io.claviger.client;

import io.claviger.wire.Response;
import io.claviger.wire.Response.NodeDigest;
import java.util.List;
import java.util.Optional;

/**
 * The result of {@link RemoteAdmin#compareStates()}.
 *
 * @param index the entry of the cluster's log after which the states were compared
 * @param nodes all members, in the order of their names
 */
public record StateComparison(long index, List<Node> nodes) {
    /** The result for a node, or for the whole cluster. */
    public enum Verdict {
        /** The node has the state of the majority, or of all other nodes with a digest. For a cluster: all members are equal. */
        EQUAL,
        /** The digests differ, and that of the node is not the majority's. The majority can be the damaged side. */
        DIFFERENT,
        /** The node could not be compared. For a cluster: this holds for a member, and no difference was found. */
        UNKNOWN
    }

    /**
     * A member of the cluster.
     *
     * @param digest the digest of its state, as hexadecimal digits; empty if it has computed none
     * @param reason why the verdict is {@link Verdict#UNKNOWN}, for display; empty otherwise
     */
    public record Node(String name, Verdict verdict, Optional<String> digest, String reason) {}

    /** Returns the result for the whole cluster. */
    public Verdict verdict() {
        if (nodes.stream().anyMatch(node -> node.verdict == Verdict.DIFFERENT)) {
            return Verdict.DIFFERENT;
        }
        boolean isEqual = !nodes.isEmpty() && nodes.stream().allMatch(node -> node.verdict == Verdict.EQUAL);
        return isEqual ? Verdict.EQUAL : Verdict.UNKNOWN;
    }

    static StateComparison of(Response.Comparison response) {
        return new StateComparison(
                response.index(),
                response.nodes().stream().map(StateComparison::node).toList());
    }

    private static Node node(NodeDigest nodeDigest) {
        Verdict verdict = switch (nodeDigest.result()) {
            case NodeDigest.EQUAL -> Verdict.EQUAL;
            case NodeDigest.DIFFERENT -> Verdict.DIFFERENT;
            default -> Verdict.UNKNOWN;
        };
        return new Node(
                nodeDigest.name(),
                verdict,
                Optional.of(nodeDigest.digest()).filter(text -> !text.isEmpty()),
                nodeDigest.reason());
    }
}
