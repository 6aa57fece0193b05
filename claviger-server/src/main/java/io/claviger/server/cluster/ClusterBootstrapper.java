package io.claviger.server.cluster;

import io.claviger.ServerAddress;
import io.claviger.server.ClusterConfig;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.port.PeerQuery;
import io.claviger.server.cluster.port.PeerQuery.TextCodec;
import io.claviger.server.cluster.raft.RaftLog;
import io.claviger.server.cluster.survey.NodeHello;
import io.claviger.server.durable.LogRecovery;
import io.claviger.server.durable.ReplicatedEngineState;
import io.claviger.server.limits.LogRateLimiter;
import io.claviger.server.log.NodeDataDirectory;
import io.claviger.server.net.FaultLogger;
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
 * Bootstraps a new cluster, or lets this node join an existing one. {@link MemberAdminHandler} adds and removes other
 * nodes later.
 *
 * <p>A cluster is bootstrapped once. This needs a response from every member, and all must name the same members. The
 * node that has data bootstraps the cluster; if none has, the first one by name does. That node writes the state into a
 * log of its own, and then adds the others. So there is no moment at which two nodes could both serve clients. A node
 * belongs to one cluster for ever.
 */
final class ClusterBootstrapper {
    /** After this many attempts without an invitation, a new node logs that an administrator must add it. */
    private static final int ATTEMPTS_BEFORE_WARNING = 10;

    /** A node prepares its files before it accepts an invitation. */
    private static final PeerQuery<UUID, String> JOIN =
            new PeerQuery<>("join ", 20, new TextCodec<>(UUID::toString, UUID::fromString), TextCodec.TEXT);

    private static final String OK = "ok";
    private static final Logger log = LoggerFactory.getLogger(ClusterBootstrapper.class);

    private final ClusterConfig config;
    private final NodeDataDirectory directory;
    private final Supplier<String> ports;
    private final ReplicatedEngineState state;
    private final RaftLog raftLog;

    private final UUID newGroup = UUID.randomUUID();
    private final LogRateLimiter bootstrapWarning = new LogRateLimiter();
    private int uninvitedAttempts;

    /** Runs {@link MovedMembers#announce} until the log is closed. */
    private final ScheduledExecutorService announcer =
            Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("claviger-moves", true));

    /** Null until this node belongs to a cluster. */
    private volatile @Nullable MovedMembers movedMembers;

    /**
     * Creates the bootstrapper, and registers its query handlers. {@code ports} returns this server's addresses for
     * clients.
     */
    ClusterBootstrapper(
            ClusterConfig config,
            NodeDataDirectory directory,
            RaftLog raftLog,
            Supplier<String> ports,
            ReplicatedEngineState state) {
        this.config = config;
        this.directory = directory;
        this.raftLog = raftLog;
        this.ports = ports;
        this.state = state;
        raftLog.queries().register(NodeHello.QUERY, none -> hello());
        raftLog.queries().register(JOIN, this::join);
    }

    /**
     * Opens the port, and continues with the cluster if this node belongs to one. <b>Blocks.</b>
     *
     * @throws IOException if the log cannot be used, or the port is in use
     */
    void open() throws IOException {
        // Read first: once the port is open, an invitation can set the group.
        Optional<UUID> group = directory.group();
        raftLog.listen();
        if (group.isPresent()) {
            raftLog.resume(group.get());
            trackMovedMembers(group.get());
        }
    }

    private void trackMovedMembers(UUID group) throws IOException {
        MovedMembers tracker = new MovedMembers(config, group, directory.peer(), raftLog, state.halt());
        movedMembers = tracker;
        tracker.requireNoDuplicate();
        var unused = announcer.scheduleWithFixedDelay(
                FaultLogger.around(() -> announce(tracker)),
                0,
                MovedMembers.ANNOUNCE_INTERVAL_MILLIS,
                TimeUnit.MILLISECONDS);
    }

    private void announce(MovedMembers tracker) {
        if (raftLog.isClosed()) {
            announcer.shutdown();
            return;
        }
        try {
            tracker.announce(!raftLog.leader().isEmpty());
        } catch (RuntimeException failed) {
            log.debug("This node cannot announce its address now", failed);
        }
    }

    // ------------------------------------------------------------------------------------------ queries

    NodeHello hello() {
        try {
            String group = directory.group().map(UUID::toString).orElse("");
            boolean hasData = group.isEmpty() && directory.hasSingleServerData();
            return new NodeHello(config.node(), directory.peer(), configuredMembers(), group, hasData, ports.get());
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

    /** Queries a node for its hello. <b>Blocks</b> for seconds. */
    NodeHello queryHello(ServerAddress node) throws IOException {
        return raftLog.queries().query(node, NodeHello.QUERY);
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
                if (directory.hasSingleServerData()) {
                    return "node " + config.node() + " has data of its own";
                }
                raftLog.join(group);
                directory.assignToGroup(group);
                trackMovedMembers(group);
                log.info("This node belongs to a cluster now");
            }
            return OK;
        } catch (IOException failed) {
            return "node " + config.node() + " cannot join: " + failed.getMessage();
        }
    }

    // ------------------------------------------------------------------------------------------ bootstrapping

    /**
     * Bootstraps a cluster if this node is the one chosen for that. Returns whether this node belongs to a cluster now.
     * <b>Blocks.</b>
     */
    boolean createClusterIfDue() {
        if (directory.group().isPresent()) {
            deleteSingleServerData();
            return true;
        }
        try {
            if (!raftLog.members().isEmpty()) {
                // An earlier attempt has bootstrapped it.
                return createCluster();
            }
            List<NodeHello> hellos = new ArrayList<>();
            IOException firstFailure = null;
            for (ServerAddress address : config.members().values()) {
                try {
                    if (!address.equals(config.address())) {
                        hellos.add(queryHello(address));
                    }
                } catch (IOException failed) {
                    firstFailure = firstFailure == null ? failed : firstFailure;
                }
            }
            hellos.add(0, hello());
            if (hellos.stream().anyMatch(NodeHello::isInGroup)) {
                uninvitedAttempts++;
            } else if (firstFailure != null) {
                throw firstFailure;
            } else if (chooseBootstrapNode(hellos).equals(config.node())) {
                return createCluster();
            }
        } catch (IOException | RuntimeException notYet) {
            warn("The cluster cannot be bootstrapped yet: " + notYet.getMessage());
        }
        return false;
    }

    private boolean createCluster() throws IOException {
        raftLog.bootstrap(newGroup);
        directory.assignToGroup(newGroup);
        trackMovedMembers(newGroup);
        log.info("This node has bootstrapped the cluster");
        return true;
    }

    /** Logs what this node waits for, if a cluster has existed without it for a while. <b>Blocks.</b> */
    void explainWaiting(Supplier<String> adviceSource) {
        if (uninvitedAttempts > ATTEMPTS_BEFORE_WARNING && directory.group().isEmpty() && bootstrapWarning.isDue()) {
            String advice = adviceSource.get();
            if (directory.group().isEmpty()) {
                log.warn(advice);
            }
        }
    }

    /**
     * Returns the node that bootstraps the cluster.
     *
     * @throws IOException if the nodes do not agree
     */
    private String chooseBootstrapNode(List<NodeHello> hellos) throws IOException {
        for (NodeHello hello : hellos) {
            if (!hello.members().equals(configuredMembers())) {
                throw new IOException("node " + hello.node() + " was started with --cluster " + hello.members()
                        + ", but this one with " + configuredMembers() + ". Start all nodes with the same members");
            }
        }
        List<String> withData =
                hellos.stream().filter(NodeHello::hasData).map(NodeHello::node).toList();
        if (withData.size() > 1) {
            throw new IOException("the nodes " + String.join(" and ", withData)
                    + " have data of their own. Move the data directories of all but one away");
        }
        return Stream.concat(
                        withData.stream(), hellos.stream().map(NodeHello::node).sorted())
                .findFirst()
                .orElseThrow();
    }

    /**
     * Continues the bootstrap of a cluster of which this node is the only member: writes the first state, and adds the
     * other members. Returns whether that is done. <b>Blocks.</b>
     */
    boolean completeCluster() throws IOException {
        if (!createClusterIfDue()) {
            return false;
        }
        if (raftLog.members().size() == 1) {
            if (state.isEmpty()) {
                LogRecovery.writeInitialState(raftLog, directory);
            }
            try {
                raftLog.setMembers(raftLog.members(), inviteConfiguredMembers());
            } catch (IOException notYet) {
                warn("The other nodes cannot be added yet: " + notYet.getMessage());
                return false;
            }
        }
        deleteSingleServerData();
        return true;
    }

    /** Deletes the data of the single server that this node was, because the log of the cluster has it. */
    private void deleteSingleServerData() {
        try {
            if (!state.isEmpty() && directory.hasSingleServerData()) {
                directory.deleteSingleServerData();
            }
        } catch (IOException failed) {
            log.warn("The data of the former single server cannot be deleted: {}", failed.getMessage());
        }
    }

    private List<Member> inviteConfiguredMembers() throws IOException {
        List<Member> members = new ArrayList<>();
        for (ServerAddress address : config.members().values()) {
            members.add(new Member(queryHello(address).peer(), address));
            if (!address.equals(config.address())) {
                invite(address);
            }
        }
        return members;
    }

    /** Makes a node wait for this cluster to add it. */
    void invite(ServerAddress node) throws IOException {
        String response = raftLog.queries().query(node, JOIN, directory.group().orElseThrow());
        if (!response.equals(OK)) {
            throw new IOException(response);
        }
        MovedMembers tracker = movedMembers;
        if (tracker != null) {
            // The node may have to fetch a snapshot from this one, before it knows any member.
            tracker.announceTo(node);
        }
    }

    private void warn(String message) {
        if (bootstrapWarning.isDue()) {
            log.warn(message);
        }
    }
}
