package io.claviger.server.cluster.survey;

import io.claviger.internal.UrlEncodedFields;
import io.claviger.server.admin.ClusterControl.NodeVitals;
import io.claviger.server.cluster.port.PeerQuery;
import io.claviger.server.cluster.port.PeerQuery.TextCodec;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/**
 * The answer of a node to a {@link NodeSurvey}.
 *
 * @param leader the id of the leader that the node knows; empty if there is none
 * @param details empty for a node of 0.1.0
 */
record NodeReport(Card card, String leader, NodeVitals vitals, Optional<Details> details) {
    static final PeerQuery<PeerQuery.NoArgument, NodeReport> QUERY =
            PeerQuery.of("report with fields", new TextCodec<>(NodeReport::encode, NodeReport::decode));

    /** Nodes of 0.1.0 know only this query, and accept no further field. */
    static final PeerQuery<PeerQuery.NoArgument, NodeReport> FIRST_QUERY =
            PeerQuery.of("report", new TextCodec<>(NodeReport::encodeFirstForm, NodeReport::decodeFirstForm));

    private static final String FIRST_VERSION = "0.1.0";
    private static final int FORMAT = 1;
    private static final int PARTS = 5;

    /**
     * The log and the service of a node.
     *
     * @param members the ids of the members that it knows, in their order
     * @param stored the index of the last entry on its disk
     * @param obstacle why it serves no client despite a leader, as words that follow its name; empty if it serves them
     */
    record Details(List<String> members, long stored, boolean diskHangs, boolean snapshotDamaged, String obstacle) {
        private void addTo(UrlEncodedFields fields) {
            members.forEach(peer -> fields.add("member", peer));
            fields.add("stored", stored)
                    .add("hangs", diskHangs)
                    .add("damaged", snapshotDamaged)
                    .add("obstacle", obstacle);
        }

        private static Details of(UrlEncodedFields fields) {
            return new Details(
                    fields.all("member"),
                    fields.number("stored"),
                    Boolean.parseBoolean(fields.text("hangs")),
                    Boolean.parseBoolean(fields.text("damaged")),
                    fields.text("obstacle"));
        }
    }

    String encode() {
        UrlEncodedFields fields = UrlEncodedFields.ofFormat(FORMAT)
                .add("report", encodeFirstForm())
                .add("version", vitals.version())
                .add("commit", vitals.commit());
        details.ifPresent(known -> known.addTo(fields));
        return fields.encoded();
    }

    String encodeFirstForm() {
        return vitals.uptimeNanos() + "\n" + vitals.diskNanos() + "\n" + vitals.diskFull() + "\n" + leader + "\n"
                + card.encode();
    }

    /**
     * Reads the form of {@link #encode}.
     *
     * @throws IllegalArgumentException if the text has another form
     */
    static NodeReport decode(String text) {
        UrlEncodedFields fields = UrlEncodedFields.read(text.getBytes(StandardCharsets.UTF_8), FORMAT);
        return decode(
                fields.text("report"),
                fields.text("version"),
                fields.text("commit"),
                fields.optional("stored").map(present -> Details.of(fields)));
    }

    /** Reads the answer of a node that knows only {@link #FIRST_QUERY}, like {@link #decode(String)}. */
    static NodeReport decodeFirstForm(String text) {
        return decode(text, FIRST_VERSION, "", Optional.empty());
    }

    private static NodeReport decode(String text, String version, String commit, Optional<Details> details) {
        String[] parts = text.split("\n", PARTS);
        if (parts.length != PARTS) {
            throw new IllegalArgumentException("a node of another version answers");
        }
        NodeVitals vitals = new NodeVitals(
                Long.parseLong(parts[0]), Long.parseLong(parts[1]), Boolean.parseBoolean(parts[2]), version, commit);
        return new NodeReport(Card.decode(parts[4]), parts[3], vitals, details);
    }

    boolean leads() {
        return leader.equals(card.peer());
    }

    /** Returns what a node without a leader should know about this one. */
    NodeState standing(String peer) {
        if (leader.isEmpty() || details.filter(known -> known.members.isEmpty()).isPresent()) {
            return NodeState.WITHOUT_LEADER;
        }
        return details.map(known -> known.members.contains(peer)).orElse(true)
                ? NodeState.WITH_LEADER
                : NodeState.WITHOUT_THIS_NODE;
    }
}
