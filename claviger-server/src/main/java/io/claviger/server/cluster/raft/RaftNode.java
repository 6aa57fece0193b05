package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.DefaultJRaftServiceFactory;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.core.State;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.option.ReadOnlyOption;
import com.alipay.sofa.jraft.rpc.RpcRequestClosure;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.storage.LogStorage;
import com.alipay.sofa.jraft.storage.RaftMetaStorage;
import com.alipay.sofa.jraft.storage.SnapshotStorage;
import com.google.protobuf.Message;
import io.claviger.engine.CorruptDataException;
import io.claviger.server.cluster.port.Member;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Configures, opens and closes JRaft's node. Most of its methods wait for a lock that is held while a vote is written,
 * so they block on a hanging disk.
 *
 * <p>JRaft compares members as text, with their addresses. A node that calls itself by another address than the log does
 * would never stand for election. So the node takes its name from the log, and is opened again when the log first names it.
 */
final class RaftNode {
    /** The calls to one member that may be under way, and the bytes after which each takes no further entry. */
    private static final int PENDING_CALLS = 8;

    private static final int CALL_BYTES = 256 * 1024;
    private static final int CALL_TIMEOUT_MILLIS = 30_000;

    /** After an hour, the copy of a snapshot begins anew. The port notices a dead follower by itself. */
    private static final int SNAPSHOT_TIMEOUT_MILLIS = 3_600_000;

    /** The length of each of JRaft's four queues. */
    private static final int QUEUED_TASKS = 1024;

    /** JRaft starts a third of them for the responses to votes and snapshots. */
    private static final int RESPONSE_THREADS = 6;

    private static final int LEASE_PERCENT = 100;
    private static final long CLOSE_SECONDS = 5;

    private final Member self;
    private final JournalLogStorage storage;
    private final RaftSnapshotStorage snapshots;
    private final RaftStateMachine machine;
    private final OutboundRaftRpcSender sender;
    private final ElectionTimeoutPolicy timeout;
    private final LongConsumer snapshotOfferListener;
    private volatile @Nullable NodeImpl node;
    private volatile boolean closed;

    /** {@code snapshotOfferListener} gets the index of each snapshot that a leader offers, before JRaft does. It may block. */
    RaftNode(
            Member self,
            JournalLogStorage storage,
            RaftSnapshotStorage snapshots,
            RaftStateMachine machine,
            OutboundRaftRpcSender sender,
            ElectionTimeoutPolicy timeout,
            LongConsumer snapshotOfferListener) {
        this.self = self;
        this.storage = storage;
        this.snapshots = snapshots;
        this.machine = machine;
        this.sender = sender;
        this.timeout = timeout;
        this.snapshotOfferListener = snapshotOfferListener;
    }

    boolean isOpen() {
        return node != null;
    }

    NodeImpl get() {
        return Objects.requireNonNull(node, "this node belongs to no cluster yet");
    }

    /**
     * Loads the snapshot, and starts the node. <b>Blocks.</b>
     *
     * @param bootstraps whether this node is the first member of an empty log
     * @throws CorruptDataException if the snapshot and the journal do not fit together
     */
    void open(boolean bootstraps) throws IOException {
        List<PeerId> stored = storedMembers();
        PeerId name = ownName(stored).orElse(PeerRpcFactory.peer(self));
        List<PeerId> first = bootstraps ? List.of(name) : List.of();
        NodeOptions options = options(new Configuration(first));
        if ((stored.isEmpty() ? first : stored).equals(List.of(name))) {
            // A sole member elects itself at the end of JRaft's start, which fails if the timer has elected it already.
            // Its vote sets the usual delay.
            options.getRaftOptions().setMaxElectionDelayMs(Integer.MAX_VALUE / 2);
        }
        open(name, options);
    }

    private List<PeerId> storedMembers() throws IOException {
        List<LogEntry> entries = storage.content().memberEntries();
        if (!entries.isEmpty()) {
            return entries.get(entries.size() - 1).getPeers();
        }
        return snapshots.newest().stream()
                .flatMap(snapshot -> snapshot.getPeersList().stream())
                .map(PeerId::parsePeer)
                .toList();
    }

    private Optional<PeerId> ownName(List<PeerId> members) {
        return members.stream()
                .filter(member ->
                        PeerRpcFactory.member(member.getEndpoint()).peer().equals(self.peer()))
                .findFirst();
    }

    private void open(PeerId name, NodeOptions options) {
        NodeManager.getInstance().addAddress(name.getEndpoint());
        // Not the address in the log: a new node fetches the snapshot before it knows that this one has moved.
        snapshots.setServerAddr(PeerRpcFactory.peer(self).getEndpoint());
        // NodeOptions.validate and RaftGroupService would need Bolt.
        NodeImpl opened = new NodeImpl(JRaftGlobalSettings.GROUP, name) {
            @Override
            public Message handlePreVoteRequest(RequestVoteRequest request) {
                return super.handlePreVoteRequest(StaleMembershipVoteRules.received(request, peers()));
            }

            @Override
            public Message handleInstallSnapshot(InstallSnapshotRequest request, RpcRequestClosure done) {
                snapshotOfferListener.accept(request.getMeta().getLastIncludedIndex());
                return super.handleInstallSnapshot(request, done);
            }
        };
        node = opened;
        boolean isOpen;
        try {
            isOpen = opened.init(options);
        } catch (IllegalArgumentException inconsistent) {
            isOpen = false;
        }
        if (!isOpen) {
            throw new CorruptDataException("the snapshot of this node is missing or damaged");
        }
    }

    private NodeOptions options(Configuration first) {
        NodeOptions options = new PeerRpcFactory.RpcNodeOptions(sender);
        options.setInitialConf(first);
        options.setFsm(machine);
        options.setServiceFactory(new StorageFactory(options.getRaftOptions()));
        options.setSnapshotUri("snapshot"); // Without a value, JRaft has no snapshots. StorageFactory ignores it.
        options.setSnapshotIntervalSecs(0); // RaftSnapshotter requests them.
        // The timers for candidates and for a leader without a quorum keep their first period.
        options.setElectionTimeoutMs(timeout.votingMillis());
        // Reads do not use the lease. It only decides when a leader without a quorum steps down.
        options.setLeaderLeaseTimeRatio(LEASE_PERCENT);
        options.setRpcDefaultTimeout(CALL_TIMEOUT_MILLIS);
        options.setRpcProcessorThreadPoolSize(RESPONSE_THREADS);
        options.setRpcInstallSnapshotTimeout(SNAPSHOT_TIMEOUT_MILLIS);
        options.setTimerPoolSize(1);
        options.setDisableCli(true);
        RaftOptions raft = options.getRaftOptions();
        raft.setReadOnlyOptions(ReadOnlyOption.ReadOnlySafe);
        raft.setMaxElectionDelayMs(ElectionTimeoutPolicy.DELAY_MILLIS);
        raft.setElectionHeartbeatFactor(timeout.votingMillis() / ElectionTimeoutPolicy.HEARTBEAT_MILLIS);
        raft.setDisruptorBufferSize(QUEUED_TASKS);
        raft.setMaxReplicatorInflightMsgs(PENDING_CALLS);
        raft.setMaxBodySize(CALL_BYTES);
        raft.setMaxByteCountPerRpc(PinnedSnapshotReader.CHUNK_BYTES);
        return options;
    }

    private final class StorageFactory extends DefaultJRaftServiceFactory {
        private final RaftOptions options;

        StorageFactory(RaftOptions options) {
            this.options = options;
        }

        @Override
        public LogStorage createLogStorage(String uri, RaftOptions unused) {
            return storage;
        }

        @Override
        public RaftMetaStorage createRaftMetaStorage(String uri, RaftOptions unused) {
            return new RaftVoteStorage(storage, nanos -> {
                timeout.voted(nanos);
                // At once, because JRaft starts its timer next.
                options.setMaxElectionDelayMs(timeout.delayMillis());
            });
        }

        @Override
        public SnapshotStorage createSnapshotStorage(NodeOptions unused) {
            return snapshots;
        }
    }

    /** Returns the members in the log, with the addresses with which they joined, in the order of their ids. */
    List<Member> members() {
        return peers().stream()
                .map(peer -> PeerRpcFactory.member(peer.getEndpoint()))
                .sorted(Comparator.comparing(Member::peer))
                .toList();
    }

    private List<PeerId> peers() {
        Configuration current = get().getCurrentConf();
        return current == null ? List.of() : current.getPeers();
    }

    /** Gives JRaft the election timeout and the name that it should have now. Only one thread calls this. */
    void adjust() {
        NodeImpl open = get();
        if (open.getNodeState() == State.STATE_LEADER || open.getNodeState() == State.STATE_TRANSFERRING) {
            timeout.ledBy(self.peer());
        }
        int millis = timeout.millis();
        open.getRaftOptions().setMaxElectionDelayMs(timeout.delayMillis());
        if (open.getOptions().getElectionTimeoutMs() != millis) {
            open.getRaftOptions().setElectionHeartbeatFactor(millis / ElectionTimeoutPolicy.HEARTBEAT_MILLIS);
            open.resetElectionTimeoutMs(millis);
        }
        ownName(peers()).filter(name -> !name.equals(open.getServerId())).ifPresent(this::rename);
        if (ownRemoval().isPresent() && get().getNodeState() == State.STATE_FOLLOWER) {
            withdrawOwnRemoval();
        }
    }

    /** Returns the index of the entry with which this node has removed itself as the leader, unless it is committed. */
    private OptionalLong ownRemoval() {
        return StaleMembershipVoteRules.ownRemoval(self, storage.content()).stream()
                .filter(index -> index
                        > snapshots
                                .newest()
                                .map(SnapshotMeta::getLastIncludedIndex)
                                .orElse(0L))
                .filter(index -> index > machine.applied() && index > get().getLastCommittedIndex())
                .findFirst();
    }

    /** See {@link StaleMembershipVoteRules#ownRemoval}. */
    private synchronized void withdrawOwnRemoval() {
        if (closed || ownRemoval().isEmpty()) {
            return;
        }
        PeerId name = get().getServerId();
        shutDown().join();
        // Checked again, because a new leader may have called meanwhile.
        StaleMembershipVoteRules.ownRemoval(self, storage.content())
                .ifPresent(index -> storage.truncateSuffix(index - 1));
        open(name, options(new Configuration()));
    }

    private synchronized void rename(PeerId name) {
        if (!closed) {
            // Without a timeout: two nodes must never write to the same journal.
            shutDown().join();
            open(name, options(new Configuration()));
        }
    }

    private CompletableFuture<Status> shutDown() {
        CompletableFuture<Status> ended = new CompletableFuture<>();
        NodeImpl open = get();
        open.shutdown(ended::complete);
        NodeManager.getInstance().removeAddress(open.getServerId().getEndpoint());
        return ended;
    }

    /** Stops the node. <b>Blocks</b> for 5 seconds at most, even if the disk hangs. */
    void close(Executor background) {
        closed = true;
        if (isOpen()) {
            CompletableFuture.supplyAsync(this::shutDownAfterRename, background)
                    .thenCompose(ended -> ended)
                    .completeOnTimeout(Status.OK(), CLOSE_SECONDS, TimeUnit.SECONDS)
                    .exceptionally(neverStarted -> Status.OK())
                    .join();
        }
    }

    private synchronized CompletableFuture<Status> shutDownAfterRename() {
        return shutDown();
    }
}
