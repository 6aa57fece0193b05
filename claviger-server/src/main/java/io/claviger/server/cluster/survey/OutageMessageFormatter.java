package io.claviger.server.cluster.survey;

import io.claviger.server.cluster.port.Member;
import io.claviger.wire.ProtocolTexts;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Formats the message that explains why a node serves no client. The line has no address, because health checks show it
 * without a password, and no comma, which ends a field of the text protocol.
 */
final class OutageMessageFormatter {
    private final ClusterHealth health;
    private final NodeReport own;

    OutageMessageFormatter(ClusterHealth health) {
        this.health = health;
        this.own = health.own();
    }

    String line() {
        String self = "node " + own.hello().node();
        if (health.isBootstrapping()) {
            return ProtocolTexts.outage(
                    "no majority yet", self + " waits for the first start of the cluster. " + bootstrapProblem());
        }
        Optional<String> leader = leader().filter(other -> !own.leads());
        if (leader.isPresent()) {
            return ProtocolTexts.outage("no leader", self + whyNotFollowing(leader.get()));
        }
        int size = health.nodes().size();
        int needed = ClusterHealth.quorumOf(size);
        String missing = Stream.of(
                        clause(NodeState.SILENT, "does not answer", "do not answer"),
                        clause(NodeState.EMPTY, "has no data", "have no data"),
                        clause(NodeState.HAS_OWN_DATA, "has data for a new cluster", "have data for a new cluster"),
                        clause(NodeState.IN_OTHER_CLUSTER, "belongs to another cluster", "belong to another cluster"))
                .flatMap(Optional::stream)
                .collect(Collectors.joining(" and "));
        if (health.members().count() < needed) {
            return ProtocolTexts.outage(
                    "no majority",
                    self + " has no leader because " + missing + ". " + needed + " of " + size + " nodes are needed");
        }
        return ProtocolTexts.outage(
                "no leader yet",
                self + " waits for an election" + (missing.isEmpty() ? "" : " while " + missing) + ". " + disks());
    }

    private String disks() {
        String full = names(ObservedNode::waitsForSpace);
        if (!full.isEmpty()) {
            return "Free some space: disk full on " + full;
        }
        String hanging = names(ObservedNode::diskHangs);
        return hanging.isEmpty()
                ? "If this lasts: check the disks and the logs of the nodes"
                : "The disk hangs on " + hanging;
    }

    /** Returns the node that reports that it leads, or else a silent one that some node follows. */
    private Optional<String> leader() {
        Set<String> followed = health.members()
                .flatMap(node -> node.report().stream())
                .map(NodeReport::leader)
                .filter(peer -> !peer.isEmpty())
                .map(Member::nodeOf)
                .collect(Collectors.toSet());
        return Stream.of(names(health::leads), names(node -> node.report().isEmpty() && followed.contains(node.name())))
                .filter(names -> !names.isEmpty())
                .findFirst();
    }

    private String bootstrapProblem() {
        Optional<String> silent = clause(NodeState.SILENT, "does not answer", "do not answer");
        if (silent.isPresent()) {
            return "That needs all nodes but " + silent.get();
        }
        String others = names(node -> node.report()
                .filter(report -> !report.hello().members().equals(own.hello().members()))
                .isPresent());
        return others.isEmpty() ? "If this lasts: read its log" : "Its --cluster differs from that of " + others;
    }

    private String whyNotFollowing(String leader) {
        String name = own.hello().node();
        if (own.hello().hasData()) {
            return " has data for a new cluster but " + leader + " leads another one. Read the log of " + name;
        }
        if (!own.hello().isInGroup()) {
            return " is new and " + leader + " leads without it. If this lasts: add it with "
                    + (health.isAdditionalNode(health.self()) ? "" : "claviger cluster replace " + name + " or with ")
                    + "claviger cluster add";
        }
        if (own.leader().isEmpty()) {
            return " does not hear from the leader " + leader
                    + ". Check its address and that it was not removed: claviger cluster status";
        }
        if (health.state(health.self()) != NodeState.WITH_LEADER) {
            return " gets the data from the leader " + leader + " and is no member yet. See claviger cluster status";
        }
        return names(health::leads).isEmpty()
                ? " cannot reach the port for nodes of the leader " + leader
                        + ". Check the firewall and the certificate and the log of " + leader
                : " cannot reach this port of the leader " + leader
                        + ". Check --listen and the ports and the firewall of " + leader;
    }

    private Optional<String> clause(NodeState state, String singular, String plural) {
        Predicate<ObservedNode> hasState = node -> health.state(node) == state;
        long count = health.nodes().stream().filter(hasState).count();
        return count == 0 ? Optional.empty() : Optional.of(names(hasState) + " " + (count == 1 ? singular : plural));
    }

    private String names(Predicate<ObservedNode> filter) {
        return health.nodes().stream().filter(filter).map(ObservedNode::name).collect(Collectors.joining(" and "));
    }
}
