package io.claviger.server.cluster;

import io.claviger.server.cluster.port.Member;
import java.util.List;
import java.util.Optional;

/**
 * The members as one node knows them. It serves only to explain a missing leader.
 *
 * @param last the index of the node's last entry
 * @param peers the ids of the members, in their order
 */
record KnownMembers(String group, String node, long last, List<String> peers) {
    private static final int LINES = 4;

    String encode() {
        return String.join("\n", group, node, String.valueOf(last), String.join(",", peers));
    }

    /** Reads the form of {@link #encode}, and ignores further lines. Empty for the answer of a node of 0.1.0. */
    static Optional<KnownMembers> decode(String text) {
        String[] lines = text.split("\n", -1);
        if (lines.length < LINES || !lines[2].matches("\\d{1,18}") || lines[3].isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                new KnownMembers(lines[0], lines[1], Long.parseLong(lines[2]), List.of(lines[3].split(",", -1))));
    }

    /** Returns whether this node knows a change of members that another one has missed. */
    boolean isNewerThan(KnownMembers other) {
        return group.equals(other.group) && last > other.last && !peers.equals(other.peers);
    }

    List<String> names() {
        return peers.stream().map(Member::nodeOf).toList();
    }
}
