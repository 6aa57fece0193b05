package io.claviger.server.cluster;

import io.claviger.ServerAddress;
import io.claviger.server.ClusterConfig;
import io.claviger.server.cluster.NextStep.Other;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.raft.RaftLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Examines the other nodes for the log of a node without a leader. Thread-safe. */
final class Diagnosis {
    /** The start of the question that {@link #answer} answers. The id of the asking node follows. */
    static final String QUESTION = "standing ";

    /** The question that {@link #members} answers. */
    static final String MEMBERS = "members";

    /** The question whether a node's disk hangs. The answer is a boolean; nodes of 0.1.0 give another one. */
    static final String DISK_HANGS = "disk hangs";

    private final ClusterConfig config;
    private final Membership membership;
    private final RaftLog entries;

    Diagnosis(ClusterConfig config, Membership membership) {
        this.config = config;
        this.membership = membership;
        this.entries = membership.log();
    }

    /** Explains why this member finds no leader. <b>Blocks.</b> */
    String ofMember() {
        Card own = membership.card();
        List<Member> members = entries.members();
        List<Other> others = examine(members, own);
        if (others.stream().noneMatch(other -> other.state().hasLeader())) {
            Optional<String> cause = missedChange(members).or(() -> unfinishedChange(own));
            if (cause.isPresent()) {
                return cause.get();
            }
        }
        List<String> hanging = members.stream()
                .filter(member -> member.peer().equals(own.peer()) ? entries.isDiskHanging() : hangs(member, others))
                .map(Member::node)
                .toList();
        return NextStep.ofMember(config.node(), config.address(), others, hanging);
    }

    private boolean hangs(Member member, List<Other> others) {
        try {
            return others.contains(new Other(member.node(), NodeState.WITHOUT_LEADER))
                    && Boolean.parseBoolean(entries.ask(member.address(), DISK_HANGS, Membership.ANSWER_SECONDS));
        } catch (IOException silent) {
            return false;
        }
    }

    private List<Other> examine(List<Member> members, Card own) {
        return members.stream()
                .filter(member -> !member.peer().equals(own.peer()))
                .map(member -> examine(member, own))
                .toList();
    }

    private Optional<String> unfinishedChange(Card own) {
        List<Member> former = entries.formerMembers();
        return NextStep.ofUnfinishedChange(
                examine(former, own),
                former.stream().anyMatch(member -> member.peer().equals(own.peer())));
    }

    /** Looks for a node with a newer log and other members, also among the nodes that only {@code --cluster} names. */
    private Optional<String> missedChange(List<Member> members) {
        KnownMembers own = known();
        return Stream.concat(members.stream().map(Member::address), config.members().values().stream())
                .distinct()
                .filter(address -> !address.equals(config.address()))
                .flatMap(address -> knownAt(address).stream())
                .filter(other -> other.isNewerThan(own))
                .findFirst()
                .map(other -> NextStep.ofMissedChange(other.node(), other.names()));
    }

    private Optional<KnownMembers> knownAt(ServerAddress node) {
        try {
            return KnownMembers.decode(entries.ask(node, MEMBERS, Membership.ANSWER_SECONDS));
        } catch (IOException silent) {
            return Optional.empty();
        }
    }

    private KnownMembers known() {
        List<String> peers = entries.members().stream().map(Member::peer).toList();
        return new KnownMembers(membership.card().group(), config.node(), entries.lastStored(), peers);
    }

    /** Returns the members that this node knows, for another node. */
    String members() {
        return known().encode();
    }

    /** Explains what this node waits for, now that a cluster exists without it. <b>Blocks.</b> */
    String ofNewNode(Map<ServerAddress, Card> cards) throws IOException {
        Card own = membership.card();
        List<Other> others = new ArrayList<>();
        for (Map.Entry<ServerAddress, Card> each : cards.entrySet()) {
            others.add(new Other(each.getValue().node(), stateAt(each.getKey(), each.getValue(), own)));
        }
        config.members().forEach((name, address) -> {
            if (!name.equals(config.node()) && !cards.containsKey(address)) {
                others.add(new Other(name, NodeState.SILENT));
            }
        });
        return NextStep.ofNewNode(config.node(), config.address(), own.hasData(), others);
    }

    private Other examine(Member member, Card own) {
        try {
            Card card = membership.ask(member.address());
            NodeState found = stateAt(member.address(), card, own);
            boolean isReplaced =
                    found == NodeState.WITHOUT_LEADER && !card.peer().equals(member.peer());
            return new Other(member.node(), isReplaced ? NodeState.EMPTY : found);
        } catch (IOException silent) {
            return new Other(member.node(), NodeState.SILENT, "node " + member.node() + " at " + silent.getMessage());
        }
    }

    private NodeState stateAt(ServerAddress node, Card card, Card own) throws IOException {
        Optional<NodeState> outsider = NodeState.ofOutsider(card, own);
        if (outsider.isPresent()) {
            return outsider.get();
        }
        String answer = entries.ask(node, QUESTION + own.peer(), Membership.ANSWER_SECONDS);
        return Stream.of(NodeState.values())
                .filter(known -> known.name().equals(answer))
                .findFirst()
                .orElseThrow(() -> new IOException(node + " runs another version of Claviger"));
    }

    String answer(String question) {
        return standing(question.substring(QUESTION.length())).name();
    }

    /** Returns what another node should know about this one when it finds no leader. */
    private NodeState standing(String peer) {
        if (entries.leader().isEmpty() || entries.members().isEmpty()) {
            return NodeState.WITHOUT_LEADER;
        }
        return entries.members().stream().anyMatch(member -> member.peer().equals(peer))
                ? NodeState.WITH_LEADER
                : NodeState.WITHOUT_THIS_NODE;
    }
}
