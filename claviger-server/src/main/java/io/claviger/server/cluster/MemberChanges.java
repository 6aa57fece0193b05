package io.claviger.server.cluster;

import io.claviger.ServerAddress;
import io.claviger.server.ClusterConfig;
import io.claviger.wire.Request;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adds, replaces and removes members for an administrator. Thread-safe. */
final class MemberChanges {
    private static final Logger log = LoggerFactory.getLogger(MemberChanges.class);

    private final Membership membership;
    private final RaftLog entries;

    MemberChanges(Membership membership) {
        this.membership = membership;
        this.entries = membership.log();
    }

    /** Changes the members as an administrator wants. Returns the problem, or an empty text. <b>Blocks.</b> */
    String manage(Request.ManageNodes request) {
        if (request.node().isEmpty()) {
            return "";
        }
        return request.address().equals(Request.ManageNodes.REMOVE)
                ? remove(request.node())
                : letIn(request.node(), request.address());
    }

    private String remove(String node) {
        List<Member> known = entries.members();
        List<Member> others =
                known.stream().filter(member -> !member.node().equals(node)).toList();
        if (others.size() == known.size()) {
            return "there is no node '" + node + "'";
        }
        if (others.stream().noneMatch(member -> member.peer().equals(entries.leader()))) {
            return "node '" + node + "' leads the cluster. Restart it, so that another node leads, and try again";
        }
        if (others.size() < ClusterConfig.LEAST_NODES) {
            return "a cluster needs " + ClusterConfig.LEAST_NODES + " nodes. Add another one first";
        }
        try {
            entries.setMembers(known, others);
            log.info("Node {} no longer belongs to the cluster", node);
            return "";
        } catch (IOException failed) {
            return String.valueOf(failed.getMessage());
        }
    }

    /** Adds a node, or replaces the member with its name. Returns the problem, or an empty text. <b>Blocks.</b> */
    private String letIn(String node, String address) {
        try {
            List<Member> known = entries.members();
            Optional<Member> former =
                    known.stream().filter(member -> member.node().equals(node)).findFirst();
            if (former.isEmpty() && address.isEmpty()) {
                return "there is no node '" + node + "'; to add a new one, run: claviger cluster add " + node
                        + "=HOST:PORT";
            }
            ServerAddress where = address.isEmpty()
                    ? former.orElseThrow().address()
                    : ServerAddress.parse(address, ClusterConfig.DEFAULT_PORT);
            Card card = membership.ask(where);
            if (!card.node().equals(node)) {
                return "the node at " + where + " is '" + card.node() + "'";
            }
            Member next = new Member(card.peer(), where);
            if (former.filter(member -> member.peer().equals(card.peer())).isPresent()) {
                // A node that has moved announces its address by itself.
                boolean hasMoved =
                        !address.isEmpty() && !entries.joinedMembers().contains(next);
                return hasMoved ? "" : "node '" + node + "' is a member already";
            }
            membership.invite(where);
            List<Member> members = new ArrayList<>(known);
            members.removeIf(member -> member.node().equals(node));
            members.add(next);
            entries.setMembers(known, members);
            log.info("Node {} at {} belongs to the cluster now", node, where);
            return "";
        } catch (IOException | IllegalArgumentException failed) {
            return String.valueOf(failed.getMessage());
        }
    }
}
