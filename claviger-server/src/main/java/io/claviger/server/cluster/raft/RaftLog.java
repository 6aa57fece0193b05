package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.TimeoutNowRequest;
import com.google.protobuf.Message;
import io.claviger.engine.CorruptDataException;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.port.PeerQueryDispatcher;
import io.claviger.server.cluster.port.PeerTransport;
import io.claviger.server.durable.ReplicatedEngineState;
import io.claviger.server.log.DamagedLogException;
import io.claviger.server.log.ReplicatedLog;
import io.claviger.server.log.SynchronousWal;
import io.claviger.server.log.UserFacingIOException;
import io.claviger.server.net.FaultLogger;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replicated log of a cluster. An entry is committed, and so durable, when a quorum of the nodes has it on disk.
 * Only the leader appends entries.
 *
 * <p>SOFAJRaft implements all of Raft. This class connects it to the journal, the port and the state. All methods are
 * thread-safe, and those that only read a value never wait for the disk.
 */
public final class RaftLog implements ReplicatedLog, MemberNetwork {
    /** For near nodes. With more pending entries, fewer commands would share one. */
    private static final int MAX_PENDING = 2;

    private static final long MONITOR_INTERVAL_MILLIS = 50;
    private static final long TRANSFER_TIMEOUT_MILLIS = 1_500;
    private static final long BOOTSTRAP_TIMEOUT_MILLIS = 5_000;
    private static final long SUPERSEDE_TIMEOUT_MILLIS = 60_000;
    private static final Logger log = LoggerFactory.getLogger(RaftLog.class);

    private final Path directory;
    private final Member self;
    private final ReplicatedEngineState replica;
    private final LeaderTracker leaderTracker;
    private final PendingEntries pending = new PendingEntries(this::onEntryRefused);
    private final ReadIndexBatcher reads = new ReadIndexBatcher(this::checkLead);
    private final PeerContactTracker contacts = new PeerContactTracker(System::nanoTime);
    private final QuorumDiskSpaceMonitor diskSpace;
    private final ElectionTimeoutPolicy timeout;
    private final ExecutorService slowExecutor =
            Executors.newCachedThreadPool(new DefaultThreadFactory("claviger-raft-slow", true));
    private final ScheduledExecutorService monitorThread =
            Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("claviger-raft-watch", true));
    private final JournalLogStorage storage;
    private final RaftSnapshotStorage snapshotStorage;
    private final RaftSnapshotter snapshotter;
    private final RaftStateMachine machine;
    private final StateDigestCalculator digests;
    private final DiskAwareLeaderPolicy leaderPolicy;
    private final PeerTransport port;
    private final PeerQueryDispatcher queries;
    private final RaftLogGauges gauges;
    private final InboundRaftRpcHandler incoming;
    private final RaftNode node;
    private final MemberList members;
    private final MemberChangeCoordinator coordinator;
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private final AtomicBoolean closed = new AtomicBoolean();
    private volatile boolean isStarted;

    /** Is notified of changes of the leader, in order. The methods must not block. */
    public interface ElectionListener {
        /** This server leads now. */
        void leading();

        /** This server no longer leads. */
        void following();

        /** Another server leads now. */
        void ledBy(String peer);
    }

    /**
     * A leader in one term, and so one process.
     *
     * @param leader its id; empty if this node knows none
     */
    public record LeaderTerm(String leader, long term) {}

    /** Opens the journal in a directory. Tests use disks that fail. */
    @FunctionalInterface
    public interface JournalFactory {
        SynchronousWal open(Path directory) throws IOException;
    }

    /**
     * Reads the journal. <b>Blocks</b> until this is done.
     *
     * @param directory the directory of the log
     * @param port the port for other nodes, which this log closes
     * @param replica applies the entries
     * @throws IOException if the journal is damaged
     */
    public RaftLog(
            Path directory,
            JournalFactory journalFactory,
            SnapshotStep.Listener steps,
            PeerTransport port,
            ReplicatedEngineState replica,
            ElectionListener electionListener)
            throws IOException {
        JRaftGlobalSettings.prepare();
        this.directory = directory;
        this.self = port.self();
        this.port = port;
        this.queries = new PeerQueryDispatcher(port::query, port.electionTimeout());
        this.timeout = new ElectionTimeoutPolicy(port.electionTimeout(), System::nanoTime);
        this.replica = replica;
        this.leaderTracker = new LeaderTracker(self.peer(), electionListener);
        this.diskSpace = new QuorumDiskSpaceMonitor(self.peer(), System::nanoTime, contacts, replica::diskFull);
        Path files = directory.resolve(LegacyJournalConverter.JRAFT_DIRECTORY);
        try {
            LegacyJournalConverter.convert(directory);
            storage = new JournalLogStorage(
                    journalFactory.open(files.resolve("journal")), new RaftJournalIndex(), new DiskEventHandler());
        } catch (DamagedLogException | CorruptDataException damaged) {
            throw withAdvice(damaged);
        }
        try {
            snapshotStorage = RaftSnapshotStorage.open(files.resolve("snapshot"), firstEntry(), slowExecutor, steps);
            gauges = new RaftLogGauges(storage, snapshotStorage, contacts, leaderTracker);
            // The port delivers no call before this node joins a group.
            incoming = new InboundRaftRpcHandler(
                    this::raft,
                    contacts,
                    timeout,
                    gauges::diskState,
                    new SerialTaskExecutor("claviger-raft-entries"),
                    slowExecutor);
        } catch (CorruptDataException damaged) {
            storage.journal().close();
            throw withAdvice(damaged);
        } catch (IOException | RuntimeException unusable) {
            storage.journal().close();
            throw unusable;
        }
        port.redirect(self);
        snapshotter = new RaftSnapshotter(storage, snapshotStorage, slowExecutor);
        digests = new StateDigestCalculator(storage, snapshotStorage);
        leaderPolicy = new DiskAwareLeaderPolicy(System::nanoTime, contacts, gauges::diskState);
        machine = new RaftStateMachine(replica, pending, snapshotter, leaderTracker, this::fail);
        OutboundRaftRpcSender outgoing = new OutboundRaftRpcSender(port, contacts, gauges::diskState, this::isAllowed);
        node = new RaftNode(self, storage, snapshotStorage, machine, outgoing, timeout, this::onSnapshotOffered);
        members = new MemberList(node, port);
        coordinator = new MemberChangeCoordinator(self.peer(), node, members, contacts, this::lastStored);
    }

    /** Opens the port, once the {@link #queries} have their handlers. <b>Blocks</b> until it is bound. */
    public void listen() throws IOException {
        port.listen(queries::handle, incoming);
    }

    private NodeImpl raft() {
        return node.get();
    }

    // ------------------------------------------------------------------------------------------ failures

    private UserFacingIOException withAdvice(Throwable damage) {
        return new UserFacingIOException(
                damage.getMessage() + ". If the other nodes work, delete " + directory.getParent()
                        + ", start this node again, and run: claviger cluster replace " + self.node(),
                damage);
    }

    private final class DiskEventHandler implements JournalLogStorage.DiskListener {
        @Override
        public void diskFull(boolean full) {
            diskSpace.ownDiskFull(full);
        }

        @Override
        public void failed(Throwable cause) {
            fail(cause);
        }
    }

    private void fail(Throwable cause) {
        if (closed.get() || !failure.compareAndSet(null, cause) || !isStarted) {
            return;
        }
        boolean isDamage = cause instanceof CorruptDataException || cause instanceof DamagedLogException;
        Throwable reported = isDamage ? withAdvice(cause) : cause;
        log.error("The log of the cluster has failed", reported);
        replica.failed(reported);
        pending.failAll(reported);
    }

    public boolean isClosed() {
        return closed.get();
    }

    /** Returns the port for other nodes. */
    public PeerTransport port() {
        return port;
    }

    @Override
    public PeerQueryDispatcher queries() {
        return queries;
    }

    public RaftLogGauges gauges() {
        return gauges;
    }

    /** Returns the index at which the journal begins. */
    long firstEntry() {
        return storage.content().first();
    }

    /** Returns whether the log has stopped because of a failure. */
    public boolean hasFailed() {
        return failure.get() != null;
    }

    // ------------------------------------------------------------------------------------------ members

    /**
     * Continues as a member of a group. <b>Blocks</b> until the snapshot is loaded.
     *
     * @throws IOException if the snapshot is damaged, or the journal is missing. Then this node does not know its votes
     */
    public void resume(UUID group) throws IOException {
        if (storage.content().isEmpty()) {
            throw withAdvice(new IOException("the journal of this node is missing"));
        }
        open(group, false);
    }

    /** Waits for a group to add this node. <b>Blocks</b> until the disk is ready for that. */
    public void join(UUID group) throws IOException {
        if (storage.content().isEmpty() && !storage.vote(0, PeerId.emptyPeer())) {
            throw new IOException("the journal cannot be written");
        }
        open(group, false);
    }

    /**
     * Bootstraps a group, of which this node is the only member for now. <b>Blocks</b> until this is on the disk.
     *
     * @throws IOException if that takes more than some seconds. Then this method must be retried
     */
    public void bootstrap(UUID group) throws IOException {
        open(group, true);
        if (!waitUntil(this::leads, BOOTSTRAP_TIMEOUT_MILLIS)) {
            throw new IOException("the disk is slow");
        }
    }

    private synchronized void open(UUID group, boolean bootstraps) throws IOException {
        if (!node.isOpen()) {
            try {
                node.open(bootstraps);
            } catch (CorruptDataException damaged) {
                Throwable cause = Objects.requireNonNullElse(failure.get(), damaged);
                throw cause instanceof UserFacingIOException noDamage ? noDamage : withAdvice(cause);
            }
            isStarted = true;
            members.update();
            monitorThread.scheduleWithFixedDelay(
                    FaultLogger.around(this::monitor), 0, MONITOR_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        }
        port.join(group.toString());
    }

    /** Returns the members as far as this node knows them, with the addresses to which their messages are sent. */
    @Override
    public List<Member> members() {
        return members.current();
    }

    /** Returns the members with the addresses in the log. */
    @Override
    public List<Member> joinedMembers() {
        return members.joined();
    }

    /** Sends the messages for a member to its address, until this node ends. */
    @Override
    public void redirect(Member moved) {
        port.redirect(moved);
    }

    /**
     * Replaces the members of the group. <b>Blocks</b> until the new members have all data.
     *
     * @param former the members that the caller has seen
     * @throws IOException if the members have changed since, this server does not lead, or a new member does not
     *     respond
     */
    public void setMembers(List<Member> former, List<Member> next) throws IOException {
        coordinator.replace(former, next, MemberChangeHandle.withoutWrites());
    }

    public MemberChangeCoordinator coordinator() {
        return coordinator;
    }

    /** Returns the members before the change that this node's log ends in; empty if there is no such change. */
    public List<Member> formerMembers() {
        List<LogEntry> changes = storage.content().memberEntries();
        List<PeerId> former =
                changes.isEmpty() ? null : changes.get(changes.size() - 1).getOldPeers();
        return Objects.requireNonNullElse(former, List.<PeerId>of()).stream()
                .map(peer -> port.routed(PeerRpcFactory.member(peer.getEndpoint())))
                .toList();
    }

    StateDigestCalculator digests() {
        return digests;
    }

    /**
     * Returns the newest committed entry on the leader's disk. <b>Blocks</b> while a vote is written.
     *
     * @throws IllegalStateException if this node does not lead. Then its disk may still have entries that were replaced
     */
    LogId lastCommitted() {
        long applied = raft().getLastAppliedLogIndex();
        if (!raft().isLeader()) {
            throw new IllegalStateException("this node does not lead");
        }
        return digests.storedUpTo(applied);
    }

    /** Returns the index of the last entry on this node's disk. */
    public long lastStored() {
        return storage.content().last();
    }

    // ------------------------------------------------------------------------------------------ the leader

    private void monitor() {
        try {
            observeSpace();
            node.adjust();
            members.update();
            if (replica.hasInitialState() && !digests.delaysSnapshots()) {
                snapshotter.requestIfDue(done -> digests.snapshot(raft()::snapshot, done), machine);
            }
            Optional<Member> better = leaderPolicy.successor(
                    leads() ? members.joined() : List.of(), storage.content().last());
            if (better.isPresent()) {
                String disk = gauges.isDiskFull() ? "is full" : "hangs, or has a damaged snapshot";
                log.warn(
                        "The disk of this node {}. Node {} takes the lead",
                        disk,
                        better.get().node());
                coordinator.stopChange("the disk of the leader " + disk);
                startTransfer(better.get());
            }
        } catch (RuntimeException broken) {
            fail(broken);
        }
    }

    private void observeSpace() {
        diskSpace.observe(leads() ? List.of(members.joined(), formerMembers()) : List.of(), lastStored());
    }

    /**
     * Prepares for a snapshot that the leader offers. <b>Blocks.</b> JRaft cannot load one that is older than its state, and
     * the leader would offer it for ever. But JRaft acknowledges it at once if this node has a newer snapshot.
     */
    private void onSnapshotOffered(long index) {
        if (index < raft().getLastAppliedLogIndex()) {
            snapshotter.supersede(index);
            waitUntil(() -> digests.snapshotIndex() > index || closed.get(), SUPERSEDE_TIMEOUT_MILLIS);
        }
    }

    private boolean isAllowed(Member to, Message request) {
        if (coordinator.isMuted(to) || StaleMembershipVoteRules.removesReceiverEarly(request)) {
            return false;
        }
        if (request instanceof RequestVoteRequest vote && vote.getPreVote()) {
            return leaderPolicy.mayCampaign(timeout.leaderlessNanos());
        }
        return !(request instanceof TimeoutNowRequest) || leaderPolicy.mayTakeOver(to, members.joined());
    }

    private void startTransfer(Member next) {
        raft().transferLeadershipTo(PeerRpcFactory.peer(next));
    }

    /**
     * Transfers the leadership to another node, if one responds. <b>Blocks</b> until that node leads, for 1.5 seconds
     * at most.
     */
    public void transferLeadership() {
        Optional<Member> next = contacts.bestSuccessor(members.joined());
        if (leads() && next.isPresent() && !closed.get()) {
            slowExecutor.execute(() -> startTransfer(next.get()));
            waitUntil(() -> !leads() && !leader().isEmpty(), TRANSFER_TIMEOUT_MILLIS);
        }
    }

    /**
     * Transfers the leadership to a member, and returns whether that member leads. <b>Blocks</b> for two election
     * timeouts at most.
     */
    public boolean transferLeadershipTo(Member next) {
        // JRaft knows a member only by its address in the log.
        slowExecutor.execute(() -> startTransfer(members.named(next)));
        return waitUntil(
                () -> leader().equals(next.peer()), 2 * port.electionTimeout().toMillis());
    }

    private static boolean waitUntil(BooleanSupplier condition, long millis) {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        try {
            while (!condition.getAsBoolean() && System.nanoTime() - deadline < 0) {
                Thread.sleep(1);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        return condition.getAsBoolean();
    }

    /** Returns whether this node leads, so that it may append entries. */
    public boolean leads() {
        return leaderTracker.leads();
    }

    /** Returns the id of the leader; empty if this node knows none. */
    public String leader() {
        return leaderTracker.leader();
    }

    /** Returns the leader with its term. */
    public LeaderTerm leaderTerm() {
        return leaderTracker.leaderTerm();
    }

    /** Returns how long this node has received nothing from the leader; 0 if it leads. */
    public long silentMillis() {
        return leads() ? 0 : contacts.silentMillis(leader());
    }

    // ------------------------------------------------------------------------------------------ entries

    @Override
    public void start(Replica state) {
        // The log starts when it has a group, since other nodes may send entries from then on.
    }

    @Override
    public CompletionStage<Void> append(byte[] entry) {
        return pending.append(replica.stamp(entry), raft()::apply);
    }

    private void onEntryRefused() {
        if (raft().isLeader()) {
            leaderTracker.restart();
        }
    }

    /**
     * Waits until the entries that this node has appended so far are committed. <b>Blocks</b>, unless this node stops
     * leading. A sequencer must not begin earlier: it would mistake them for its own.
     */
    public void settle() {
        pending.settle();
        observeSpace();
    }

    @Override
    public CompletionStage<Void> readBarrier() {
        return reads.next();
    }

    private CompletionStage<Void> checkLead() {
        CompletableFuture<Boolean> confirmed = new CompletableFuture<>();
        try {
            // Without a timeout, because the calls have one.
            raft().readIndex(new byte[0], new ReadIndexClosure(-1) {
                @Override
                public void run(Status status, long index, byte[] context) {
                    confirmed.complete(status.isOk());
                }
            });
        } catch (IllegalStateException closing) {
            confirmed.complete(false);
        }
        return confirmed
                .thenCompose(isOk -> isOk ? members.settled() : confirmed)
                .thenAccept(isOk -> {
                    if (!isOk || !leads()) {
                        throw new RejectedExecutionException("this node may no longer lead the cluster");
                    }
                });
    }

    @Override
    public boolean isShared() {
        return true;
    }

    @Override
    public int maxPending() {
        return MAX_PENDING;
    }

    @Override
    public void close() {
        if (closed.getAndSet(true)) {
            return;
        }
        // Without an interrupt, which would close the file that a thread is writing.
        monitorThread.shutdown();
        node.close(slowExecutor);
        port.close();
        storage.journal().close();
        pending.failAll(new RejectedExecutionException("the log is closed"));
        slowExecutor.shutdown();
    }

    /** Returns whether the work on files has ended too. On a slow disk, it can outlast {@link #close}. */
    boolean hasEnded() {
        return slowExecutor.isTerminated();
    }
}
