package io.claviger.server.cluster.survey;

import io.claviger.server.admin.ClusterControl;
import io.claviger.server.admin.ClusterControl.NodeVitals;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.raft.RaftLogGauges;
import io.claviger.wire.ProtocolTexts;
import io.claviger.wire.Response;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The state of all nodes at one moment, as this node sees it. It decides which nodes are healthy, and whether they are a
 * majority. A node is healthy if it confirms changes and serves clients (L11). Immutable.
 */
public final class Census {
    /**
     * The standard for a healthy node.
     *
     * @param newest the index of the last entry
     * @param due the index of the last entry that a node must have
     * @param silenceMillis how long a node may leave the leader without an answer
     */
    record Standard(long newest, long due, long silenceMillis) {}

    private final Seen self;
    private final NodeReport own;
    private final List<Seen> nodes;
    private final List<Seen> former;
    private final Standard standard;
    private final Set<String> differing;

    /**
     * Creates a census.
     *
     * @param nodes the members, or the nodes of {@code --cluster} while this node is not a member
     * @param former the members before an unfinished change; empty if there is none
     * @param differing the names of the nodes whose state differs
     */
    Census(Seen self, List<Seen> nodes, List<Seen> former, Standard standard, Set<String> differing) {
        this.self = self;
        this.own = self.report().orElseThrow();
        this.nodes = nodes;
        this.former = former;
        this.standard = standard;
        this.differing = differing;
    }

    Seen self() {
        return self;
    }

    NodeReport own() {
        return own;
    }

    List<Seen> nodes() {
        return nodes;
    }

    List<Seen> former() {
        return former;
    }

    static int majorityOf(int members) {
        return members / 2 + 1;
    }

    // ------------------------------------------------------------------------------------------ one node

    NodeState state(Seen node) {
        Card card = node.report().map(NodeReport::card).orElse(null);
        if (card == null) {
            return NodeState.SILENT;
        }
        NodeState standing = node.reply().standing();
        // If the node does not list this one either, then the ids that this one knows are out of date.
        boolean isReplaced = !node.peer().isEmpty()
                && !node.peer().equals(card.peer())
                && (own.leads()
                        || standing != NodeState.WITHOUT_THIS_NODE
                        || node.name().equals(self.name()));
        return NodeState.ofOutsider(card, own.card()).orElse(isReplaced ? NodeState.EMPTY : standing);
    }

    boolean leads(Seen node) {
        return state(node).hasLeader()
                && node.report().filter(NodeReport::leads).isPresent();
    }

    private boolean answersLeader(Seen node) {
        return node.link()
                .map(link -> link.silentMillis() < standard.silenceMillis)
                .orElse(true);
    }

    private long lag(Seen node) {
        return node.stored()
                .map(stored -> Math.max(0, standard.newest - stored))
                .orElse(Response.Node.UNKNOWN_LAG);
    }

    /** Returns why a member confirms no changes. */
    private Optional<String> stall(Seen node) {
        if (!answersLeader(node)) {
            return Optional.of("does not answer the leader");
        }
        if (node.details().filter(NodeReport.Details::snapshotDamaged).isPresent()) {
            return Optional.of("snapshot damaged");
        }
        if (node.diskHangs()) {
            return Optional.of(node.isDiskFull() ? ProtocolTexts.DISK_FULL : ProtocolTexts.DISK_HANGS);
        }
        return node.stored()
                .filter(stored -> stored < standard.due && !own.leader().isEmpty())
                .map(stored -> "lags by " + lag(node) + (lag(node) == 1 ? " entry" : " entries"));
    }

    private Optional<String> fault(Seen node) {
        if (node.isDiskFull()) {
            return Optional.of(ProtocolTexts.DISK_FULL);
        }
        if (!state(node).hasLeader()) {
            return state(node).isMember() && node.diskHangs()
                    ? Optional.of(ProtocolTexts.DISK_HANGS)
                    : Optional.empty();
        }
        return stall(node).or(node::obstacle);
    }

    boolean isHealthy(Seen node) {
        return state(node).hasLeader() && fault(node).isEmpty() && !isFounding();
    }

    /** Returns the state of a node in words. It is just {@code leads} or {@code follows} only if the node is healthy. */
    String text(Seen node) {
        NodeState state = state(node);
        if (isFounding() && state != NodeState.SILENT && state != NodeState.IN_OTHER_CLUSTER) {
            String waits = "waits for the first start";
            return node.isDiskFull() ? ProtocolTexts.withFault(waits, ProtocolTexts.DISK_FULL) : waits;
        }
        if (node.link().isPresent() && answersLeader(node) && node.reply().isStillLinked()) {
            return ProtocolTexts.withFault(
                    ProtocolTexts.memberState(false),
                    "new connections fail: " + node.reply().silence());
        }
        String text = switch (state) {
            case SILENT ->
                state.text()
                        + node.occupant()
                                .map(other -> ", node " + other + " has its address")
                                .orElse("");
            case IN_OTHER_CLUSTER -> state.text();
            case EMPTY -> "has no data. " + stepForEmpty(node);
            case HAS_OWN_DATA -> state.text() + ". Read its log";
            case WITHOUT_LEADER -> "has no leader";
            case WITH_LEADER, WITHOUT_THIS_NODE -> ProtocolTexts.memberState(leads(node));
        };
        return fault(node).map(fault -> ProtocolTexts.withFault(text, fault)).orElse(text);
    }

    private String stepForEmpty(Seen node) {
        if (nodes.stream().noneMatch(this::leads)) {
            return "Without a leader, see recovery.md in the manual";
        }
        return isFurther(node)
                ? "Add it: claviger cluster add " + node.name() + "=" + node.address()
                : "Add it again: claviger cluster replace " + node.name();
    }

    /** Returns whether no member is known to have the name of a node. Nodes of 0.1.0 do not tell. */
    boolean isFurther(Seen node) {
        return members()
                .flatMap(member -> member.details().stream())
                .max(Comparator.comparingLong(NodeReport.Details::stored))
                .filter(newest -> newest.members().size() > 1)
                .filter(newest -> newest.members().stream().map(Member::nodeOf).noneMatch(node.name()::equals))
                .isPresent();
    }

    // ------------------------------------------------------------------------------------------ all nodes

    /** Returns the nodes that answer, and have the data of the cluster. */
    Stream<Seen> members() {
        return nodes.stream().filter(node -> state(node).isMember());
    }

    /** Returns whether the first start is under way. It lasts until the founder has added the other nodes. */
    boolean isFounding() {
        boolean isComplete = members()
                .anyMatch(node ->
                        node.details().map(known -> known.members().size() > 1).orElse(true));
        // A member also knows no members while it loads its snapshot.
        return !isComplete
                && (members().anyMatch(Census::isSoleMember)
                        || (!own.card().isInGroup() && members().findAny().isEmpty()));
    }

    private static boolean isSoleMember(Seen node) {
        List<String> itself =
                node.report().map(report -> report.card().peer()).stream().toList();
        return node.details().filter(known -> known.members().equals(itself)).isPresent();
    }

    /** Returns how many healthy nodes may stop. It is negative if they are no majority. */
    public int spare() {
        return former.isEmpty() ? spareOf(nodes) : Math.min(spareOf(nodes), spareOf(former));
    }

    private int spareOf(List<Seen> members) {
        return (int) members.stream().filter(this::isHealthy).count() - majorityOf(members.size());
    }

    /** Returns the node that should lead if this one is removed; empty if the healthy nodes would be no majority then. */
    public Optional<String> successor() {
        List<Seen> others =
                nodes.stream().filter(node -> !node.name().equals(self.name())).toList();
        return others.stream()
                .filter(node -> isHealthy(node) && spareOf(others) >= 0)
                .min(Comparator.comparing((Seen node) -> differing.contains(node.name()))
                        // A leader of 0.1.0 checks no change of members.
                        .thenComparing(node -> node.details().isEmpty())
                        .thenComparingLong(this::lag))
                .map(Seen::name);
    }

    /** Returns whether each node has stored an entry and serves clients, or has a fault that waiting does not mend. */
    boolean isSettled(long index) {
        return members()
                .filter(node -> !node.diskHangs() && !node.isDiskFull())
                .allMatch(node -> isHealthy(node) && node.stored().orElse(index) >= index);
    }

    // ------------------------------------------------------------------------------------------ views

    /** Returns the rows of {@code claviger cluster status}. */
    public List<Response.Node> rows() {
        return nodes.stream().map(this::row).toList();
    }

    private Response.Node row(Seen node) {
        Optional<NodeVitals> vitals = node.report().map(NodeReport::vitals);
        // A node without the member's data has neither its entries nor its state. Its text ends with a command.
        boolean hasData = state(node).isMember() || state(node) == NodeState.SILENT;
        boolean differs = hasData && differing.contains(node.name());
        boolean isLagKnown = hasData && own.leads() && node.stored().orElse(0L) > 0;
        return new Response.Node(
                node.name(),
                node.address().toString(),
                differs ? ProtocolTexts.withFault(text(node), ProtocolTexts.STATE_DIFFERS) : text(node),
                vitals.map(NodeVitals::version).orElse(""),
                vitals.map(NodeVitals::commit).orElse(""),
                differs,
                isLagKnown ? lag(node) : Response.Node.UNKNOWN_LAG,
                isHealthy(node),
                spare() >= (isHealthy(node) ? 1 : 0));
    }

    /** Returns the nodes for the console and the metrics of the leader. */
    public List<ClusterControl.NodeStatus> figures() {
        return nodes.stream()
                .map(node -> new ClusterControl.NodeStatus(
                        row(node),
                        node.peer().equals(own.leader()) && !node.peer().isEmpty(),
                        answersLeader(node),
                        node.link().map(RaftLogGauges.ReplicationStatus::silentMillis).orElse(0L),
                        node.stored().orElse(0L),
                        node.report().map(NodeReport::vitals)))
                .toList();
    }

    /** Returns why this node serves no client, as one line without an address. */
    public String outage() {
        return new OutageText(this).line();
    }

    /**
     * Returns why this node is not ready, as one line without an address. A full disk is no reason while the node keeps
     * pace, because holders must still reach it to renew and release.
     */
    public Optional<String> unready() {
        String name = "node " + self.name();
        if (state(self) != NodeState.WITH_LEADER || isFounding()) {
            return Optional.of(outage());
        }
        if (own.leads() && nodes.stream().filter(node -> stall(node).isEmpty()).count() < majorityOf(nodes.size())) {
            String cause = nodes.stream().anyMatch(Seen::waitsForSpace) ? ": disk full" : "";
            return Optional.of(
                    name + " leads but no majority confirms changes" + cause + ". See claviger cluster status");
        }
        return stall(self).or(self::obstacle).map(fault -> name + " is not ready: " + fault);
    }
}
