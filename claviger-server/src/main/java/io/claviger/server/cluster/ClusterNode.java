package io.claviger.server.cluster;

import io.claviger.ServerAddress;
import io.claviger.engine.LockMachine;
import io.claviger.server.ClusterConfig;
import io.claviger.server.admin.ClusterControl;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.port.PeerQuery;
import io.claviger.server.cluster.port.PeerQuery.TextCodec;
import io.claviger.server.cluster.port.PeerTransport;
import io.claviger.server.cluster.raft.ConsistencyCheckScheduler;
import io.claviger.server.cluster.raft.RaftLog;
import io.claviger.server.cluster.raft.SnapshotStep;
import io.claviger.server.cluster.relay.ClientTunnels;
import io.claviger.server.cluster.survey.ClusterHealthMonitor;
import io.claviger.server.durable.LogRecovery;
import io.claviger.server.durable.ReplicatedEngineState;
import io.claviger.server.history.HistoryReplicator;
import io.claviger.server.history.LockEventHistory;
import io.claviger.server.log.NodeDataDirectory;
import io.claviger.server.log.SynchronousWal;
import io.claviger.server.net.FaultLogger;
import io.claviger.server.sequencer.CommandSequencer;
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
 * Runs this server as a node of a cluster. It keeps the Raft log, and notifies the server when it becomes the leader or
 * a follower.
 *
 * <p>{@link ClusterBootstrapper} decides to which cluster it belongs. The results of elections are handled on one
 * thread, in the order of the elections.
 */
public final class ClusterNode implements Closeable, HistoryReplicator.ClusterPeers {
    private static final long RETRY_MILLIS = 300;
    private static final long MONITOR_INTERVAL_MILLIS = 500;

    private static final PeerQuery<String, String> EVENTS =
            new PeerQuery<>("events ", 5, TextCodec.TEXT, TextCodec.TEXT);
    private static final long CLOSE_SECONDS = 5;
    private static final Logger log = LoggerFactory.getLogger(ClusterNode.class);

    private final RoleListener roleListener;
    private final Duration keptLease;
    private final EventExecutor machineLoop;
    private final LockEventHistory history;
    private final NodeDataDirectory directory;
    private final ReplicatedEngineState state;
    private final ClusterBootstrapper bootstrapper;
    private final RaftLog raftLog;
    private final ConsistencyCheckScheduler consistencyChecks;
    private final ClusterHealthMonitor healthMonitor;
    private final ClientTunnels tunnels;
    private final ClusterControl control;
    private final ScheduledExecutorService electionThread =
            Executors.newSingleThreadScheduledExecutor(task -> new Thread(task, "claviger-cluster"));

    private final Consumer<Throwable> halt;
    private volatile boolean closed;

    /** Null unless this node leads, and is ready for clients. */
    private volatile @Nullable CommandSequencer sequencer;

    /** The leader to which this node relays its clients; null if there is none. */
    private volatile RaftLog.@Nullable LeaderTerm followed;

    /** Is notified when this server becomes the leader or a follower. One thread calls the methods. */
    public interface RoleListener {
        /** This server leads. The sequencer serves its clients until {@link #follow}. */
        void lead(CommandSequencer sequencer, ClusterControl control) throws IOException;

        /**
         * This server does not lead.
         *
         * @param leader the addresses of the leader for clients, as {@code ports} describes them; empty if it is unknown
         */
        void follow(String leader);

        /** Returns the address of a port for clients. Any thread may call this, and it must not block. */
        Optional<InetSocketAddress> front(String name);

        /** Returns why this follower cannot relay its clients, as a phrase to put after its name. Must not block. */
        default Optional<String> problem() {
            return Optional.empty();
        }
    }

    /**
     * Starts a node. <b>Blocks</b> until its data is read, but not until the cluster has a leader.
     *
     * @param path the data directory
     * @param transportFactory creates the port for other nodes from this node's id
     * @param ports returns this server's addresses for clients, such as {@code text=10.0.0.1:7654}
     * @param keptLease the lease that some grants get after a change of the leader, see
     *     {@link LogRecovery#lead}
     * @param machineLoop the thread on which commands are applied while this server leads
     * @param history records what the engine does while this server leads
     * @param halt ends the process. Called when the disk or the engine has failed
     * @throws IOException if the data cannot be used, or the port for other nodes is in use
     */
    public ClusterNode(
            ClusterConfig config,
            Path path,
            Function<String, PeerTransport> transportFactory,
            Supplier<String> ports,
            Duration keptLease,
            EventExecutor machineLoop,
            LockEventHistory history,
            RoleListener roleListener,
            Consumer<Throwable> halt)
            throws IOException {
        this(
                config,
                path,
                SynchronousWal::open,
                transportFactory,
                ports,
                keptLease,
                machineLoop,
                history,
                roleListener,
                halt);
    }

    /** Starts a node whose journal is on a disk of the caller's choice. */
    ClusterNode(
            ClusterConfig config,
            Path path,
            RaftLog.JournalFactory journalFactory,
            Function<String, PeerTransport> transportFactory,
            Supplier<String> ports,
            Duration keptLease,
            EventExecutor machineLoop,
            LockEventHistory history,
            RoleListener roleListener,
            Consumer<Throwable> halt)
            throws IOException {
        this.roleListener = roleListener;

        this.halt = halt;
        this.keptLease = keptLease;
        this.machineLoop = machineLoop;
        this.history = history;
        this.directory = NodeDataDirectory.open(path, config.node());
        this.state = new ReplicatedEngineState(halt);
        // The log reports elections as soon as it is open, but the start can still fail then.
        CompletableFuture<Void> complete = new CompletableFuture<>();
        electionThread.execute(complete::join);
        Runnable undo = () -> {};
        try {
            PeerTransport port = transportFactory.apply(directory.peer());
            undo = port::close;
            this.raftLog = new RaftLog(
                    directory.log(), journalFactory, SnapshotStep.Listener.NONE, port, state, new ElectionHandler());
            undo = raftLog::close;
            this.bootstrapper = new ClusterBootstrapper(config, directory, raftLog, ports, state);
            this.consistencyChecks = new ConsistencyCheckScheduler(directory.peer(), raftLog);
            this.healthMonitor = new ClusterHealthMonitor(
                    config,
                    raftLog,
                    new ClusterHealthMonitor.LocalNodeHooks(
                            bootstrapper::hello,
                            this::notServingReason,
                            consistencyChecks::differing,
                            this::appendNoOp));
            this.control = new ClusterAdminDispatcher(
                    healthMonitor,
                    new MemberAdminHandler(config, bootstrapper, raftLog, healthMonitor, this::appendNoOp),
                    consistencyChecks);
            this.tunnels = new ClientTunnels(raftLog.port(), roleListener::front);
            raftLog.queries().register(EVENTS, history::receive);
            bootstrapper.open();
            healthMonitor.start();
            consistencyChecks.start();
            electionThread.execute(this::createClusterIfDue);
            electionThread.scheduleWithFixedDelay(
                    FaultLogger.around(guarded(this::monitorLeader)),
                    MONITOR_INTERVAL_MILLIS,
                    MONITOR_INTERVAL_MILLIS,
                    TimeUnit.MILLISECONDS);
            complete.complete(null);
        } catch (IOException | RuntimeException failed) {
            undo.run();
            directory.close();
            electionThread.shutdownNow();
            complete.complete(null);
            throw failed;
        }
    }

    private void createClusterIfDue() {
        if (!closed && !bootstrapper.createClusterIfDue()) {
            guarded(() -> bootstrapper.explainWaiting(healthMonitor::noLeaderAdvice))
                    .run();
            electionThread.schedule(this::createClusterIfDue, RETRY_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    /** Queues the role changes that result from elections. */
    private final class ElectionHandler implements RaftLog.ElectionListener {
        @Override
        public void leading() {
            enqueue(ClusterNode.this::lead);
        }

        @Override
        public void following() {
            enqueue(() -> {
                sequencer = null;
                state.follow();
                followed = null;
                roleListener.follow("");
            });
        }

        @Override
        public void ledBy(String peer) {
            if (!peer.equals(directory.peer())) {
                enqueue(() -> follow(peer));
            }
        }

        private void enqueue(Runnable action) {
            try {
                electionThread.execute(guarded(action));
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
            while (!closed && raftLog.leads() && !bootstrapper.completeCluster()) {
                sleep(RETRY_MILLIS);
            }
            if (closed || !raftLog.leads()) {
                return;
            }
            raftLog.settle();
            log.info("This node leads the cluster");
            CommandSequencer leading = LogRecovery.lead(machineLoop, raftLog, state, keptLease, history);
            sequencer = leading;
            roleListener.lead(leading, control);
        } catch (IOException | RuntimeException failed) {
            log.error("This node cannot lead the cluster", failed);
            raftLog.transferLeadership();
            if (raftLog.leads()) {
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
     * Relays the clients to a leader, unless it has changed again. In a new term, the same node may be another process,
     * with another key and other ports.
     */
    private void follow(String leader) {
        RaftLog.LeaderTerm leaderTerm = raftLog.leaderTerm();
        if (closed || !leader.equals(leaderTerm.leader()) || leaderTerm.equals(followed)) {
            return;
        }
        try {
            Member member = member(leader);
            String addresses = bootstrapper.queryHello(member.address()).ports();
            log.info("Node {} leads the cluster", member.node());
            roleListener.follow(addresses);
            followed = leaderTerm;
        } catch (IOException notYet) {
            log.debug("The leader does not answer yet; watch() tries again", notYet);
        }
    }

    private Member member(String peer) throws IOException {
        return raftLog.members().stream()
                .filter(each -> each.peer().equals(peer))
                .findFirst()
                .orElseThrow(() -> new IOException("the leader " + peer + " is not a member"));
    }

    /** Returns why this node serves no client although it has a leader. */
    private Optional<String> notServingReason() {
        if (raftLog.leads()) {
            return sequencer == null ? Optional.of("does not serve yet") : Optional.empty();
        }
        return raftLog.leaderTerm().equals(followed)
                ? roleListener.problem()
                : Optional.of("is not connected to the leader");
    }

    /** Appends a no-op entry. */
    private CompletionStage<?> appendNoOp() {
        CommandSequencer leading = sequencer;
        return leading == null
                ? CompletableFuture.failedFuture(new RejectedExecutionException("this node does not lead"))
                : leading.confirmChange();
    }

    RaftLog log() {
        return raftLog;
    }

    ClusterHealthMonitor healthMonitor() {
        return healthMonitor;
    }

    /** Connects to a front of the leader through its port for nodes. */
    public CompletionStage<Channel> tunnel(String front) {
        try {
            return tunnels.open(member(raftLog.leader()).address(), front);
        } catch (IOException noLeader) {
            return CompletableFuture.failedFuture(noLeader);
        }
    }

    /** Does the same as {@link ReplicatedEngineState#peek}. */
    public void peek(Consumer<LockMachine> reader) {
        state.peek(reader);
    }

    /** Returns what this node knows about the nodes of its cluster, also without a leader. */
    public ClusterControl control() {
        return control;
    }

    /** Returns why this node serves no client, as one line. Never blocks. */
    public String outage() {
        return healthMonitor.latest().outage();
    }

    @Override
    public List<ServerAddress> others() {
        return healthMonitor.others();
    }

    @Override
    public String leader() {
        return raftLog.leader();
    }

    @Override
    public String send(ServerAddress node, String message) throws IOException {
        return raftLog.queries().query(node, EVENTS, message);
    }

    /**
     * Monitors the leader while another node leads. The clients of this node must not wait for a leader that it cannot
     * reach.
     */
    private void monitorLeader() {
        if (closed) {
            return;
        }
        if (raftLog.hasFailed()) {
            halt.accept(new IOException("the log of the cluster has ended"));
            return;
        }
        String leader = healthMonitor.leader();
        if (leader.isEmpty()) {
            if (followed != null) {
                // The election may be a planned one. If it fails, the health monitor warns.
                if (raftLog.leader().isEmpty()) {
                    log.info("This node waits for a new leader");
                } else {
                    log.warn("This node does not hear from the leader");
                }
                followed = null;
                roleListener.follow("");
            }
        } else if (!leader.equals(directory.peer())) {
            follow(leader);
        }
    }

    /** Transfers the leadership to another node, and stops. <b>Blocks</b> for a few seconds at most. */
    @Override
    public void close() {
        closed = true;
        consistencyChecks.close();
        raftLog.transferLeadership();
        electionThread.shutdownNow();
        try {
            electionThread.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        state.follow();
        raftLog.close();
        try {
            directory.close();
        } catch (IOException failed) {
            log.warn("The data directory cannot be released: {}", failed.getMessage());
        }
    }
}
