package io.claviger.server.cluster.survey;

import io.claviger.internal.UrlEncodedFields;
import io.claviger.server.admin.ClusterControl.NodeVitals;
import io.claviger.server.cluster.port.PeerQuery;
import io.claviger.server.cluster.port.PeerQuery.TextCodec;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/**
 * The status that a node reports to a {@link ClusterHealthMonitor}.
 *
 * @param leader the id of the leader that the node knows; empty if there is none
 * @param details empty for a node of 0.1.0
 */
record NodeReport(NodeHello hello, String leader, NodeVitals vitals, Optional<StatusDetails> details) {
    static final PeerQuery<PeerQuery.NoArgument, NodeReport> QUERY =
            PeerQuery.of("report with fields", new TextCodec<>(NodeReport::encode, NodeReport::decode));

    /** Nodes of 0.1.0 know only this query, and accept no further field. */
    static final PeerQuery<PeerQuery.NoArgument, NodeReport> LEGACY_QUERY =
            PeerQuery.of("report", new TextCodec<>(NodeReport::encodeLegacy, NodeReport::decodeLegacy));

    private static final String LEGACY_VERSION = "0.1.0";
    private static final int FORMAT = 1;
    private static final int PARTS = 5;

    /**
     * The log and the service of a node.
     *
     * @param members the ids of the members that it knows, in their order
     * @param stored the index of the last entry on its disk
     * @param notServingReason why it serves no client despite a leader, as a phrase to put after its name; empty if it
     *     serves them
     */
    record StatusDetails(
            List<String> members, long stored, boolean diskHangs, boolean snapshotDamaged, String notServingReason) {
        private void addTo(UrlEncodedFields fields) {
            members.forEach(peer -> fields.add("member", peer));
            fields.add("stored", stored)
                    .add("hangs", diskHangs)
                    .add("damaged", snapshotDamaged)
                    .add("obstacle", notServingReason);
        }

        private static StatusDetails of(UrlEncodedFields fields) {
            return new StatusDetails(
                    fields.all("member"),
                    fields.number("stored"),
                    Boolean.parseBoolean(fields.text("hangs")),
                    Boolean.parseBoolean(fields.text("damaged")),
                    fields.text("obstacle"));
        }
    }

    String encode() {
        UrlEncodedFields fields = UrlEncodedFields.ofFormat(FORMAT)
                .add("report", encodeLegacy())
                .add("version", vitals.version())
                .add("commit", vitals.commit());
        details.ifPresent(known -> known.addTo(fields));
        return fields.encoded();
    }

    String encodeLegacy() {
        return vitals.uptimeNanos() + "\n" + vitals.diskNanos() + "\n" + vitals.diskFull() + "\n" + leader + "\n"
                + hello.encode();
    }

    /**
     * Reads the output of {@link #encode}.
     *
     * @throws IllegalArgumentException if the text is malformed
     */
    static NodeReport decode(String text) {
        UrlEncodedFields fields = UrlEncodedFields.read(text.getBytes(StandardCharsets.UTF_8), FORMAT);
        return decode(
                fields.text("report"),
                fields.text("version"),
                fields.text("commit"),
                fields.optional("stored").map(present -> StatusDetails.of(fields)));
    }

    /** Reads the response of a node that knows only {@link #LEGACY_QUERY}, like {@link #decode(String)}. */
    static NodeReport decodeLegacy(String text) {
        return decode(text, LEGACY_VERSION, "", Optional.empty());
    }

    private static NodeReport decode(String text, String version, String commit, Optional<StatusDetails> details) {
        String[] parts = text.split("\n", PARTS);
        if (parts.length != PARTS) {
            throw new IllegalArgumentException("a node of another version answers");
        }
        NodeVitals vitals = new NodeVitals(
                Long.parseLong(parts[0]), Long.parseLong(parts[1]), Boolean.parseBoolean(parts[2]), version, commit);
        return new NodeReport(NodeHello.decode(parts[4]), parts[3], vitals, details);
    }

    boolean leads() {
        return leader.equals(hello.peer());
    }

    /** Returns the state of this node as another one should see it: whether it has a leader, and lists that node. */
    NodeState stateAsSeenBy(String peer) {
        if (leader.isEmpty() || details.filter(known -> known.members.isEmpty()).isPresent()) {
            return NodeState.WITHOUT_LEADER;
        }
        return details.map(known -> known.members.contains(peer)).orElse(true)
                ? NodeState.WITH_LEADER
                : NodeState.WITHOUT_THIS_NODE;
    }
}
