package io.claviger.server.cluster;

import io.claviger.ServerAddress;
import io.claviger.server.ClusterConfig;
import io.claviger.server.admin.ClusterControl;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.port.NodePort;
import io.claviger.server.cluster.port.NodeQuery;
import io.claviger.server.cluster.port.NodeQuery.Codec;
import io.claviger.server.cluster.raft.RaftLog;
import io.claviger.server.cluster.raft.SnapshotStep;
import io.claviger.server.cluster.raft.StateChecks;
import io.claviger.server.cluster.relay.Tunnels;
import io.claviger.server.cluster.survey.NodeSurvey;
import io.claviger.server.durable.LoggedState;
import io.claviger.server.durable.Recovery;
import io.claviger.server.history.History;
import io.claviger.server.history.SharedHistory;
import io.claviger.server.log.CallerLog;
import io.claviger.server.log.ClusterDirectory;
import io.claviger.server.sequencer.Sequencer;
import io.netty.channel.Channel;
import io.netty.util.concurrent.EventExecutor;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This server as a node of a cluster. It keeps the log of the cluster, and tells the server whether it leads.
 *
 * <p>{@link Membership} decides to which cluster it belongs. Everything that follows from an election runs on one
 * thread, in the order of the elections.
 */
public final class ClusterNode implements Closeable, SharedHistory.Nodes {
    private static final long RETRY_MILLIS = 300;
    private static final long WATCH_MILLIS = 500;

    private static final NodeQuery<String, String> EVENTS = new NodeQuery<>("events ", 5, Codec.TEXT, Codec.TEXT);
    private static final long CLOSE_SECONDS = 5;
    private static final Logger log = LoggerFactory.getLogger(ClusterNode.class);

    private final Roles roles;
    private final Duration keptLease;
    private final EventExecutor machineLoop;
    private final History history;
    private final ClusterDirectory directory;
    private final LoggedState state;
    private final Membership membership;
    private final RaftLog entries;
    private final StateChecks checks;
    private final NodeSurvey survey;
    private final Tunnels tunnels;
    private final ClusterControl control;
    private final ScheduledExecutorService turns =
            Executors.newSingleThreadScheduledExecutor(task -> new Thread(task, "claviger-cluster"));

    private final Consumer<Throwable> halt;
    private volatile boolean closed;

    /** Null unless this node leads, and is ready for clients. */
    private volatile @Nullable Sequencer sequencer;

    /** The leader to which this node passes its clients on; null if there is none. */
    private volatile RaftLog.@Nullable Tenure followed;

    /** Tells a server that it leads or follows. One thread calls the methods. */
    public interface Roles {
        /** This server leads. The sequencer answers its clients until {@link #follow}. */
        void lead(Sequencer sequencer, ClusterControl control) throws IOException;

        /**
         * This server does not lead.
         *
         * @param leader the addresses of the leader for clients, as {@code ports} describes them; empty if it is unknown
         */
        void follow(String leader);

        /** Returns the address of a port for clients. Any thread may call this, and it must not block. */
        Optional<InetSocketAddress> front(String name);

        /** Returns why this follower cannot pass its clients on, as words that follow its name. Must not block. */
        default Optional<String> problem() {
            return Optional.empty();
        }
    }

    /**
     * Starts a node. <b>Blocks</b> until its data is read, but not until the cluster has a leader.
     *
     * @param path the data directory
     * @param portOfPeer creates the port for other nodes from this node's id
     * @param ports returns this server's addresses for clients, such as {@code text=10.0.0.1:7654}
     * @param keptLease the lease that some grants get after a change of the leader, see
     *     {@link Recovery#lead}
     * @param machineLoop the thread on which commands are applied while this server leads
     * @param history records what the engine does while this server leads
     * @param halt ends the process. Called when the disk or the engine has failed
     * @throws IOException if the data cannot be used, or the port for other nodes is in use
     */
    public ClusterNode(
            ClusterConfig config,
            Path path,
            Function<String, NodePort> portOfPeer,
            Supplier<String> ports,
            Duration keptLease,
            EventExecutor machineLoop,
            History history,
            Roles roles,
            Consumer<Throwable> halt)
            throws IOException {
        this(config, path, CallerLog::open, portOfPeer, ports, keptLease, machineLoop, history, roles, halt);
    }

    /** Starts a node whose journal is on a disk of the caller's choice. */
    ClusterNode(
            ClusterConfig config,
            Path path,
            RaftLog.Journals journals,
            Function<String, NodePort> portOfPeer,
            Supplier<String> ports,
            Duration keptLease,
            EventExecutor machineLoop,
            History history,
            Roles roles,
            Consumer<Throwable> halt)
            throws IOException {
        this.roles = roles;

        this.halt = halt;
        this.keptLease = keptLease;
        this.machineLoop = machineLoop;
        this.history = history;
        this.directory = ClusterDirectory.open(path, config.node());
        this.state = new LoggedState(halt);
        // The log reports elections as soon as it is open, but the start can still fail then.
        CompletableFuture<Void> complete = new CompletableFuture<>();
        turns.execute(complete::join);
        Runnable undo = () -> {};
        try {
            NodePort port = portOfPeer.apply(directory.peer());
            undo = port::close;
            this.entries =
                    new RaftLog(directory.log(), journals, SnapshotStep.Listener.NONE, port, state, new Changes());
            undo = entries::close;
            this.membership = new Membership(config, directory, entries, ports, state);
            this.checks = new StateChecks(directory.peer(), entries);
            this.survey = new NodeSurvey(
                    config,
                    entries,
                    new NodeSurvey.Local(membership::card, this::obstacle, checks::differing, this::write));
            this.control = new NodeControl(
                    survey, new MemberChanges(config, membership, entries, survey, this::write), checks);
            this.tunnels = new Tunnels(entries.port(), roles::front);
            entries.queries().on(EVENTS, history::exchange);
            membership.open();
            survey.start();
            checks.start();
            turns.execute(this::createClusterIfDue);
            turns.scheduleWithFixedDelay(guarded(this::watch), WATCH_MILLIS, WATCH_MILLIS, TimeUnit.MILLISECONDS);
            complete.complete(null);
        } catch (IOException | RuntimeException failed) {
            undo.run();
            directory.close();
            turns.shutdownNow();
            complete.complete(null);
            throw failed;
        }
    }

    private void createClusterIfDue() {
        if (!closed && !membership.createClusterIfDue()) {
            guarded(() -> membership.explainWaiting(survey::nextStep)).run();
            turns.schedule(this::createClusterIfDue, RETRY_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    /** Queues what follows from the elections. */
    private final class Changes implements RaftLog.Elections {
        @Override
        public void leading() {
            turn(ClusterNode.this::lead);
        }

        @Override
        public void following() {
            turn(() -> {
                sequencer = null;
                state.follow();
                followed = null;
                roles.follow("");
            });
        }

        @Override
        public void ledBy(String peer) {
            if (!peer.equals(directory.peer())) {
                turn(() -> follow(peer));
            }
        }

        private void turn(Runnable action) {
            try {
                turns.execute(guarded(action));
            } catch (RejectedExecutionException closing) {
                log.debug("No more elections: this node is closing");
            }
        }
    }

    private static Runnable guarded(Runnable action) {
        return () -> {
            try {
                action.run();
            } catch (RuntimeException broken) {
                log.error("This node cannot follow an election", broken);
            }
        };
    }

    private void lead() {
        try {
            while (!closed && entries.leads() && !membership.completeCluster()) {
                sleep(RETRY_MILLIS);
            }
            if (closed || !entries.leads()) {
                return;
            }
            entries.settle();
            log.info("This node leads the cluster");
            Sequencer leading = Recovery.lead(machineLoop, entries, state, keptLease, history);
            sequencer = leading;
            roles.lead(leading, control);
        } catch (IOException | RuntimeException failed) {
            log.error("This node cannot lead the cluster", failed);
            entries.passLeadershipOn();
            if (entries.leads()) {
                // Without this process, the others elect another leader.
                halt.accept(failed);
            }
        }
    }

    private static void sleep(long millis) {
        try {
            Thread.sleep(millis);
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Passes the clients on to a leader, unless it has changed again. In a new term, the same node may be another process,
     * with another key and other ports.
     */
    private void follow(String leader) {
        RaftLog.Tenure tenure = entries.tenure();
        if (closed || !leader.equals(tenure.leader()) || tenure.equals(followed)) {
            return;
        }
        try {
            Member member = member(leader);
            String addresses = membership.ask(member.address()).ports();
            log.info("Node {} leads the cluster", member.node());
            roles.follow(addresses);
            followed = tenure;
        } catch (IOException notYet) {
            log.debug("The leader does not answer yet; watch() tries again", notYet);
        }
    }

    private Member member(String peer) throws IOException {
        return entries.members().stream()
                .filter(each -> each.peer().equals(peer))
                .findFirst()
                .orElseThrow(() -> new IOException("the leader " + peer + " is not a member"));
    }

    /** Returns why this node serves no client although it has a leader. */
    private Optional<String> obstacle() {
        if (entries.leads()) {
            return sequencer == null ? Optional.of("does not serve yet") : Optional.empty();
        }
        return entries.tenure().equals(followed) ? roles.problem() : Optional.of("is not connected to the leader");
    }

    /** Appends an entry that changes nothing. */
    private CompletionStage<?> write() {
        Sequencer leading = sequencer;
        return leading == null
                ? CompletableFuture.failedFuture(new RejectedExecutionException("this node does not lead"))
                : leading.confirmChange();
    }

    RaftLog log() {
        return entries;
    }

    NodeSurvey survey() {
        return survey;
    }

    /** Connects to a front of the leader through its port for nodes. */
    public CompletionStage<Channel> tunnel(String front) {
        try {
            return tunnels.open(member(entries.leader()).address(), front);
        } catch (IOException noLeader) {
            return CompletableFuture.failedFuture(noLeader);
        }
    }

    /** Returns what this node knows about the nodes of its cluster, also without a leader. */
    public ClusterControl control() {
        return control;
    }

    /** Returns why this node serves no client, as one line. Never blocks. */
    public String outage() {
        return survey.latest().outage();
    }

    @Override
    public List<ServerAddress> others() {
        return survey.others();
    }

    @Override
    public String leader() {
        return entries.leader();
    }

    @Override
    public String send(ServerAddress node, String message) throws IOException {
        return entries.queries().ask(node, EVENTS, message);
    }

    /**
     * Looks after the leader while another node leads. The clients of this node must not wait for a leader that it cannot
     * reach.
     */
    private void watch() {
        if (closed) {
            return;
        }
        if (entries.hasFailed()) {
            halt.accept(new IOException("the log of the cluster has ended"));
            return;
        }
        String leader = survey.leader();
        if (leader.isEmpty()) {
            if (followed != null) {
                // The election may be a planned one. If it fails, the survey warns.
                if (entries.leader().isEmpty()) {
                    log.info("This node waits for a new leader");
                } else {
                    log.warn("This node does not hear from the leader");
                }
                followed = null;
                roles.follow("");
            }
        } else if (!leader.equals(directory.peer())) {
            follow(leader);
        }
    }

    /** Lets another node lead, and stops. <b>Blocks</b> for a few seconds at most. */
    @Override
    public void close() {
        closed = true;
        checks.close();
        entries.passLeadershipOn();
        turns.shutdownNow();
        try {
            turns.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        state.follow();
        entries.close();
        try {
            directory.close();
        } catch (IOException failed) {
            log.warn("The data directory cannot be released: {}", failed.getMessage());
        }
    }
}
