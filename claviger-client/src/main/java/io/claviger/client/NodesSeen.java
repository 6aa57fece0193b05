package io.claviger.client;

import io.claviger.wire.Response;
import java.util.List;
import java.util.stream.Stream;

/** The nodes of a cluster, as a node without a leader sees them. Travels with the exception of a failed connection. */
final class NodesSeen extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient List<Response.Node> nodes;

    private NodesSeen(List<Response.Node> nodes) {
        super(nodes.toString(), null, false, false);
        this.nodes = nodes;
    }

    static <T extends Throwable> T attach(T failure, List<Response.Node> nodes) {
        if (!nodes.isEmpty()) {
            failure.addSuppressed(new NodesSeen(nodes));
        }
        return failure;
    }

    static List<Response.Node> of(Throwable failure) {
        return Stream.of(failure.getSuppressed())
                .flatMap(each -> each instanceof NodesSeen seen ? seen.nodes.stream() : Stream.empty())
                .toList();
    }
}
