package io.claviger.client;

import io.claviger.wire.Response;
import java.util.List;
import java.util.stream.Stream;

/**
 * Carries the nodes of a cluster, as a node without a leader sees them. It is attached to the exception of a failed
 * connection as a suppressed exception.
 */
final class NodeListCarrierException extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient List<Response.Node> nodes;

    private NodeListCarrierException(List<Response.Node> nodes) {
        super(nodes.toString(), null, false, false);
        this.nodes = nodes;
    }

    static <T extends Throwable> T attach(T failure, List<Response.Node> nodes) {
        if (!nodes.isEmpty()) {
            failure.addSuppressed(new NodeListCarrierException(nodes));
        }
        return failure;
    }

    static List<Response.Node> of(Throwable failure) {
        return Stream.of(failure.getSuppressed())
                .flatMap(each ->
                        each instanceof NodeListCarrierException carrier ? carrier.nodes.stream() : Stream.empty())
                .toList();
    }
}
