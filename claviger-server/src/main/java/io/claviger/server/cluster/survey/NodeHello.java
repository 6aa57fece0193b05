package io.claviger.server.cluster.survey;

import io.claviger.server.cluster.port.PeerQuery;
import io.claviger.server.cluster.port.PeerQuery.TextCodec;
import java.util.List;

/**
 * The introduction that a node sends to another node.
 *
 * @param node the name of the node
 * @param peer the id of the node in the group, which is new with each new data directory
 * @param members the members with which the node was started
 * @param group the group to which the node belongs; empty if there is none
 * @param hasData whether the node was a single server before, and has its data
 * @param ports the addresses for clients, by the front, such as {@code text=10.0.0.1:7654}
 */
public record NodeHello(String node, String peer, String members, String group, boolean hasData, String ports) {
    public static final PeerQuery<PeerQuery.NoArgument, NodeHello> QUERY =
            PeerQuery.of("card", new TextCodec<>(NodeHello::encode, NodeHello::decode));

    private static final int LINES = 6;

    String encode() {
        return String.join("\n", List.of(node, peer, members, group, String.valueOf(hasData), ports));
    }

    /**
     * Reads the output of {@link #encode}.
     *
     * @throws IllegalArgumentException if the text is malformed
     */
    static NodeHello decode(String text) {
        String[] lines = text.split("\n", -1);
        if (lines.length != LINES) {
            throw new IllegalArgumentException("a node of another version answers");
        }
        return new NodeHello(lines[0], lines[1], lines[2], lines[3], Boolean.parseBoolean(lines[4]), lines[5]);
    }

    public boolean isInGroup() {
        return !group.isEmpty();
    }
}
