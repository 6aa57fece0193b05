package io.claviger.server.cluster;

import io.claviger.server.admin.ClusterControl.Vitals;

/**
 * The answer of a node to a {@link NodeSurvey}.
 *
 * @param leader the id of the leader that the node knows; empty if there is none
 */
record NodeReport(Card card, String leader, Vitals vitals) {
    private static final int PARTS = 5;

    String encode() {
        return vitals.uptimeNanos() + "\n" + vitals.diskNanos() + "\n" + vitals.diskFull() + "\n" + leader + "\n"
                + card.encode();
    }

    /**
     * Reads the form of {@link #encode}.
     *
     * @throws IllegalArgumentException if the text has another form
     */
    static NodeReport decode(String text) {
        String[] parts = text.split("\n", PARTS);
        if (parts.length != PARTS) {
            throw new IllegalArgumentException("a node of another version answers");
        }
        Vitals vitals = new Vitals(Long.parseLong(parts[0]), Long.parseLong(parts[1]), Boolean.parseBoolean(parts[2]));
        return new NodeReport(Card.decode(parts[4]), parts[3], vitals);
    }

    boolean leads() {
        return leader.equals(card.peer());
    }
}
