package io.claviger.server.cluster;

import io.claviger.ServerAddress;
import io.claviger.server.ClusterConfig;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.port.NodeQuery;
import io.claviger.server.cluster.port.NodeQuery.Codec;
import io.claviger.server.cluster.raft.RaftLog;
import io.claviger.server.cluster.survey.Card;
import io.claviger.server.durable.LoggedState;
import io.claviger.server.durable.Recovery;
import io.claviger.server.limits.RareMessage;
import io.claviger.server.log.ClusterDirectory;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides to which cluster this node belongs. {@link MemberChanges} adds and removes other nodes later.
 *
 * <p>A cluster is founded once. This needs an answer from every member, and all must name the same members. The node that
 * has data founds the cluster; if none has, the first one by its name does. The founder writes the state into a log of
 * its own, and then adds the others. So there is no moment at which two nodes could both serve clients. A node belongs
 * to one cluster for ever.
 */
final class Membership {
    /** After this many attempts without an invitation, a new node logs that an administrator must add it. */
    private static final int PATIENCE = 10;

    /** A node prepares its files before it answers that it joins. */
    private static final NodeQuery<UUID, String> JOIN =
            new NodeQuery<>("join ", 20, new Codec<>(UUID::toString, UUID::fromString), Codec.TEXT);

    private static final String OK = "ok";
    private static final Logger log = LoggerFactory.getLogger(Membership.class);

    private final ClusterConfig config;
    private final ClusterDirectory directory;
    private final Supplier<String> ports;
    private final LoggedState state;
    private final RaftLog entries;

    private final UUID newGroup = UUID.randomUUID();
    private final RareMessage obstacle = new RareMessage();
    private int waited;

    /** Runs {@link Moves#announce} until the log is closed. */
    private final ScheduledExecutorService announcer =
            Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("claviger-moves", true));

    /** Null until this node belongs to a cluster. */
    private volatile @Nullable Moves moves;

    /** Creates the membership, and answers its queries. {@code ports} returns this server's addresses for clients. */
    Membership(
            ClusterConfig config,
            ClusterDirectory directory,
            RaftLog entries,
            Supplier<String> ports,
            LoggedState state) {
        this.config = config;
        this.directory = directory;
        this.entries = entries;
        this.ports = ports;
        this.state = state;
        entries.queries().on(Card.QUERY, none -> card());
        entries.queries().on(JOIN, this::join);
    }

    /**
     * Opens the port, and continues with the cluster if this node belongs to one. <b>Blocks.</b>
     *
     * @throws IOException if the log cannot be used, or the port is in use
     */
    void open() throws IOException {
        // Read first: once the port is open, an invitation can set the group.
        Optional<UUID> group = directory.group();
        entries.listen();
        if (group.isPresent()) {
            entries.resume(group.get());
            followMoves(group.get());
        }
    }

    private void followMoves(UUID group) throws IOException {
        Moves search = new Moves(config, group, directory.peer(), entries, state.halt());
        moves = search;
        search.requireNoTwin();
        var unused =
                announcer.scheduleWithFixedDelay(() -> announce(search), 0, Moves.ROUND_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void announce(Moves search) {
        if (entries.isClosed()) {
            announcer.shutdown();
            return;
        }
        try {
            search.announce(!entries.leader().isEmpty());
        } catch (RuntimeException failed) {
            log.debug("This node cannot announce its address now", failed);
        }
    }

    // ------------------------------------------------------------------------------------------ questions

    Card card() {
        try {
            String group = directory.group().map(UUID::toString).orElse("");
            boolean hasData = group.isEmpty() && directory.hasDataOfOneServer();
            return new Card(config.node(), directory.peer(), configuredMembers(), group, hasData, ports.get());
        } catch (IOException unreadable) {
            throw new IllegalStateException(unreadable);
        }
    }

    /** Returns the members with which this node was started, in the order of their names. */
    private String configuredMembers() {
        return new TreeMap<>(config.members())
                .entrySet().stream()
                        .map(member -> member.getKey() + "=" + member.getValue())
                        .collect(Collectors.joining(","));
    }

    /** Asks a node for its card. <b>Blocks</b> for seconds. */
    Card ask(ServerAddress node) throws IOException {
        return entries.queries().ask(node, Card.QUERY);
    }

    /** Lets a cluster add this node. Returns {@value #OK}, or the reason why not. */
    private synchronized String join(UUID group) {
        try {
            if (!directory.group().equals(Optional.of(group))) {
                if (directory.group().isPresent()) {
                    return "node " + config.node()
                            + " belongs to another cluster. Stop it, delete its data directory, and"
                            + " start it again";
                }
                if (directory.hasDataOfOneServer()) {
                    return "node " + config.node() + " has data of its own";
                }
                entries.join(group);
                directory.agree(group);
                followMoves(group);
                log.info("This node belongs to a cluster now");
            }
            return OK;
        } catch (IOException failed) {
            return "node " + config.node() + " cannot join: " + failed.getMessage();
        }
    }

    // ------------------------------------------------------------------------------------------ founding

    /** Founds a cluster if it is this node's turn. Returns whether this node belongs to a cluster now. <b>Blocks.</b> */
    boolean createClusterIfDue() {
        if (directory.group().isPresent()) {
            deleteFormerData();
            return true;
        }
        try {
            if (!entries.members().isEmpty()) {
                // An earlier attempt has founded it.
                return createCluster();
            }
            List<Card> cards = new ArrayList<>();
            IOException silent = null;
            for (ServerAddress address : config.members().values()) {
                try {
                    if (!address.equals(config.address())) {
                        cards.add(ask(address));
                    }
                } catch (IOException failed) {
                    silent = silent == null ? failed : silent;
                }
            }
            cards.add(0, card());
            if (cards.stream().anyMatch(Card::isInGroup)) {
                waited++;
            } else if (silent != null) {
                throw silent;
            } else if (creator(cards).equals(config.node())) {
                return createCluster();
            }
        } catch (IOException | RuntimeException notYet) {
            tell("The cluster cannot be bootstrapped yet: " + notYet.getMessage());
        }
        return false;
    }

    private boolean createCluster() throws IOException {
        entries.found(newGroup);
        directory.agree(newGroup);
        followMoves(newGroup);
        log.info("This node has bootstrapped the cluster");
        return true;
    }

    /** Logs what this node waits for, if a cluster has existed without it for a while. <b>Blocks.</b> */
    void explainWaiting(Supplier<String> nextStep) {
        if (waited > PATIENCE && directory.group().isEmpty() && obstacle.isDue()) {
            String step = nextStep.get();
            if (directory.group().isEmpty()) {
                log.warn(step);
            }
        }
    }

    /**
     * Returns the node that founds the cluster.
     *
     * @throws IOException if the nodes do not agree
     */
    private String creator(List<Card> cards) throws IOException {
        for (Card card : cards) {
            if (!card.members().equals(configuredMembers())) {
                throw new IOException("node " + card.node() + " was started with --cluster " + card.members()
                        + ", but this one with " + configuredMembers() + ". Start all nodes with the same members");
            }
        }
        List<String> withData =
                cards.stream().filter(Card::hasData).map(Card::node).toList();
        if (withData.size() > 1) {
            throw new IOException("the nodes " + String.join(" and ", withData)
                    + " have data of their own. Move the data directories of all but one away");
        }
        return Stream.concat(withData.stream(), cards.stream().map(Card::node).sorted())
                .findFirst()
                .orElseThrow();
    }

    /**
     * Continues the founding of a cluster of which this node is the only member: writes the first state, and adds the
     * other members. Returns whether that is done. <b>Blocks.</b>
     */
    boolean completeCluster() throws IOException {
        if (!createClusterIfDue()) {
            return false;
        }
        if (entries.members().size() == 1) {
            if (state.isEmpty()) {
                Recovery.begin(entries, directory);
            }
            try {
                entries.setMembers(entries.members(), joined());
            } catch (IOException notYet) {
                tell("The other nodes cannot be added yet: " + notYet.getMessage());
                return false;
            }
        }
        deleteFormerData();
        return true;
    }

    /** Deletes the data of the single server that this node was, because the log of the cluster has it. */
    private void deleteFormerData() {
        try {
            if (!state.isEmpty() && directory.hasDataOfOneServer()) {
                directory.deleteDataOfOneServer();
            }
        } catch (IOException failed) {
            log.warn("The data of the former single server cannot be deleted: {}", failed.getMessage());
        }
    }

    private List<Member> joined() throws IOException {
        List<Member> members = new ArrayList<>();
        for (ServerAddress address : config.members().values()) {
            members.add(new Member(ask(address).peer(), address));
            if (!address.equals(config.address())) {
                invite(address);
            }
        }
        return members;
    }

    /** Makes a node wait for this cluster to add it. */
    void invite(ServerAddress node) throws IOException {
        String answer = entries.queries().ask(node, JOIN, directory.group().orElseThrow());
        if (!answer.equals(OK)) {
            throw new IOException(answer);
        }
        Moves search = moves;
        if (search != null) {
            // The node may have to fetch a snapshot from this one, before it knows any member.
            search.announceTo(node);
        }
    }

    private void tell(String message) {
        if (obstacle.isDue()) {
            log.warn(message);
        }
    }
}
