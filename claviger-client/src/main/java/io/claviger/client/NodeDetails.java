package io.claviger.client;

import io.claviger.wire.Response;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A node of a cluster, with its version and its health.
 *
 * @param address its address for the other nodes
 * @param state what it does, for display, such as {@code leads}
 * @param version such as {@code 0.8.0}; empty if the node does not respond
 * @param commit the commit of its build; empty if that is unknown
 * @param differs whether a comparison has found that its state differs, see {@link StateComparison}
 * @param lag how many of the leader's log entries it lacks; empty if that is unknown
 * @param healthy whether it confirms changes and serves clients
 * @param mayStop whether the other healthy nodes form a quorum
 */
public record NodeDetails(
        String name,
        String address,
        String state,
        Optional<String> version,
        Optional<String> commit,
        boolean differs,
        OptionalLong lag,
        boolean healthy,
        boolean mayStop) {
    static List<NodeDetails> of(List<Response.Node> nodes) {
        return nodes.stream()
                .map(node -> new NodeDetails(
                        node.name(),
                        node.address(),
                        node.state(),
                        known(node.version()),
                        known(node.commit()),
                        node.differs(),
                        node.lag() < 0 ? OptionalLong.empty() : OptionalLong.of(node.lag()),
                        node.healthy(),
                        node.mayStop()))
                .toList();
    }

    private static Optional<String> known(String text) {
        return text.isEmpty() ? Optional.empty() : Optional.of(text);
    }
}
