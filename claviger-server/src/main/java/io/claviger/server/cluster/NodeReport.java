package io.claviger.server.cluster;

import io.claviger.internal.FormFields;
import io.claviger.server.admin.ClusterControl.Vitals;
import java.nio.charset.StandardCharsets;

/**
 * The answer of a node to a {@link NodeSurvey}.
 *
 * @param leader the id of the leader that the node knows; empty if there is none
 */
record NodeReport(Card card, String leader, Vitals vitals) {
    /** The question that {@link #encode} answers. */
    static final String QUESTION = "report with fields";

    /** The question that {@link #encodeFirstForm} answers. Nodes of 0.1.0 know only this one, and accept no further field. */
    static final String FIRST_QUESTION = "report";

    /** The answer of a node of any version to a question that it does not know. */
    static final String UNKNOWN_QUESTION = "a node of another version asks";

    private static final String FIRST_VERSION = "0.1.0";
    private static final int FORMAT = 1;
    private static final int PARTS = 5;

    String encode() {
        return FormFields.ofFormat(FORMAT)
                .add("report", encodeFirstForm())
                .add("version", vitals.version())
                .add("commit", vitals.commit())
                .encoded();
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
        FormFields fields = FormFields.read(text.getBytes(StandardCharsets.UTF_8), FORMAT);
        return decode(fields.text("report"), fields.text("version"), fields.text("commit"));
    }

    /** Reads the answer of a node that knows only {@link #FIRST_QUESTION}, like {@link #decode(String)}. */
    static NodeReport decodeFirstForm(String text) {
        return decode(text, FIRST_VERSION, "");
    }

    private static NodeReport decode(String text, String version, String commit) {
        String[] parts = text.split("\n", PARTS);
        if (parts.length != PARTS) {
            throw new IllegalArgumentException("a node of another version answers");
        }
        Vitals vitals = new Vitals(
                Long.parseLong(parts[0]), Long.parseLong(parts[1]), Boolean.parseBoolean(parts[2]), version, commit);
        return new NodeReport(Card.decode(parts[4]), parts[3], vitals);
    }

    boolean leads() {
        return leader.equals(card.peer());
    }
}
