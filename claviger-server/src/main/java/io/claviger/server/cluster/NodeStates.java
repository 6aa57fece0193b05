package io.claviger.server.cluster;

import io.claviger.ServerAddress;
import io.claviger.server.admin.ClusterControl.Vitals;
import io.claviger.wire.Response;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Turns the answers of the nodes into words.
 *
 * @param own the report of this node
 * @param nodes the members, or the nodes of {@code --cluster} while this node is not a member
 */
record NodeStates(NodeReport own, List<Seen> nodes) {
    /**
     * A node with its last answer.
     *
     * @param peer its id as a member; empty if that is unknown
     * @param report empty if it does not answer
     */
    record Seen(String name, ServerAddress address, String peer, Optional<NodeReport> report) {}

    private NodeState state(Seen node) {
        NodeReport report = node.report.orElse(null);
        if (report == null) {
            return NodeState.SILENT;
        }
        Card card = report.card();
        boolean isReplaced = !node.peer.isEmpty() && !node.peer.equals(card.peer());
        NodeState ofMember = report.leader().isEmpty() ? NodeState.WITHOUT_LEADER : NodeState.WITH_LEADER;
        return NodeState.ofOutsider(card, own.card()).orElse(isReplaced ? NodeState.EMPTY : ofMember);
    }

    private boolean leads(Seen node) {
        return state(node).hasLeader() && node.report.filter(NodeReport::leads).isPresent();
    }

    /** Returns whether the first start is over. */
    private boolean exists() {
        return own.card().isInGroup() || cards().anyMatch(Card::isInGroup);
    }

    private Stream<Card> cards() {
        return nodes.stream().flatMap(node -> node.report.stream()).map(NodeReport::card);
    }

    /**
     * Returns the rows of {@code claviger cluster status}.
     *
     * @param differing the names of the nodes whose state differs
     */
    List<Response.Node> states(Set<String> differing) {
        return nodes.stream()
                .map(node -> row(node, differing.contains(node.name)))
                .toList();
    }

    private Response.Node row(Seen node, boolean differs) {
        Optional<Vitals> vitals = node.report.map(NodeReport::vitals);
        // A node without the member's data does not have the state that differs. Its text ends with a command.
        boolean isShown = differs && (state(node).isMember() || state(node) == NodeState.SILENT);
        return new Response.Node(
                node.name,
                node.address.toString(),
                text(node) + (isShown ? ", state differs" : ""),
                vitals.map(Vitals::version).orElse(""),
                vitals.map(Vitals::commit).orElse(""),
                isShown);
    }

    private String text(Seen node) {
        String text = switch (state(node)) {
            case SILENT -> "does not answer";
            case IN_OTHER_CLUSTER -> "belongs to another cluster";
            case EMPTY -> exists() ? "has no data. " + stepForEmpty(node) : "waits for the first start";
            case HAS_OWN_DATA -> exists() ? "has data for a new cluster. Read its log" : "waits for the first start";
            case WITHOUT_LEADER -> "has no leader";
            case WITH_LEADER, WITHOUT_THIS_NODE -> leads(node) ? "leads" : "follows";
        };
        return node.report.filter(report -> report.vitals().diskFull()).isPresent() ? text + ", disk full" : text;
    }

    private String stepForEmpty(Seen node) {
        return nodes.stream().anyMatch(this::leads)
                ? "Add it again: claviger cluster replace " + node.name
                : "Without a leader, see recovery.md in the manual";
    }

    /**
     * Returns why this node serves no client. The line has no address, because health checks show it without a password,
     * and no comma, which ends a field of the text protocol.
     */
    String outage() {
        String self = "node " + own.card().node();
        if (!exists()) {
            return "no majority yet: " + self + " waits for the first start of the cluster. " + obstacle();
        }
        String leader = names(this::leads);
        if (!leader.isEmpty() && !own.leads()) {
            return "no leader: " + self + apartFrom(leader);
        }
        int needed = nodes.size() / 2 + 1;
        long voters = nodes.stream().filter(node -> state(node).isMember()).count();
        String missing = Stream.of(
                        clause(NodeState.SILENT, "does not answer", "do not answer"),
                        clause(NodeState.EMPTY, "has no data", "have no data"),
                        clause(NodeState.HAS_OWN_DATA, "has data for a new cluster", "have data for a new cluster"),
                        clause(NodeState.IN_OTHER_CLUSTER, "belongs to another cluster", "belong to another cluster"))
                .flatMap(Optional::stream)
                .collect(Collectors.joining(" and "));
        if (voters < needed) {
            return "no majority: " + self + " has no leader because " + missing + ". " + needed + " of " + nodes.size()
                    + " nodes are needed";
        }
        return "no leader yet: " + self + " waits for an election" + (missing.isEmpty() ? "" : " while " + missing)
                + ". If this lasts: check the disks and the logs of the nodes";
    }

    private String obstacle() {
        Optional<String> silent = clause(NodeState.SILENT, "does not answer", "do not answer");
        if (silent.isPresent()) {
            return "That needs all nodes but " + silent.get();
        }
        String others = names(node -> node.report
                .filter(report -> !report.card().members().equals(own.card().members()))
                .isPresent());
        return others.isEmpty() ? "If this lasts: read its log" : "Its --cluster differs from that of " + others;
    }

    private String apartFrom(String leader) {
        if (own.card().hasData()) {
            return " has data for a new cluster but " + leader + " leads another one. Read the log of "
                    + own.card().node();
        }
        if (!own.card().isInGroup()) {
            return " is new and " + leader + " leads without it. If this lasts: add it with claviger cluster replace "
                    + own.card().node() + " or with claviger cluster add";
        }
        return own.leader().isEmpty()
                ? " does not hear from the leader " + leader
                        + ". Check its address and that it was not removed: claviger cluster status"
                : " cannot reach this port of the leader " + leader
                        + ". Check --listen and the ports and the firewall of " + leader;
    }

    private Optional<String> clause(NodeState state, String ofOne, String ofSeveral) {
        long count = nodes.stream().filter(node -> state(node) == state).count();
        return count == 0
                ? Optional.empty()
                : Optional.of(names(node -> state(node) == state) + " " + (count == 1 ? ofOne : ofSeveral));
    }

    private String names(Predicate<Seen> wanted) {
        return nodes.stream().filter(wanted).map(Seen::name).collect(Collectors.joining(" and "));
    }
}
