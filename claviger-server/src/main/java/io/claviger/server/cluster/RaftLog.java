package io.claviger.server.cluster;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.DefaultJRaftServiceFactory;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.LeaderChangeContext;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.error.RaftException;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.storage.LogStorage;
import com.alipay.sofa.jraft.storage.RaftMetaStorage;
import com.alipay.sofa.jraft.util.ThreadPoolsFactory;
import io.claviger.ServerAddress;
import io.claviger.engine.CorruptDataException;
import io.claviger.server.admin.ClusterControl;
import io.claviger.server.durable.LoggedState;
import io.claviger.server.log.DamagedLogException;
import io.claviger.server.log.ExplainedException;
import io.claviger.server.log.ReplicatedLog;
import io.claviger.server.net.Transport;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The log of a cluster, kept by SOFAJRaft. */
@SuppressWarnings("CollectionUndefinedEquality") // Futures are compared by identity.
final class RaftLog implements ReplicatedLog, Moves.Network {
    private static final int MAX_PENDING = 2;

    private static final int ELECTION_MILLIS = 500;
    private static final int DELAY_MILLIS = 250;
    private static final int BEAT_MILLIS = 100;
    private static final Set<UUID> GROUPS = ConcurrentHashMap.newKeySet();
    private static final ThreadPoolExecutor TASKS =
            (ThreadPoolExecutor) Executors.newCachedThreadPool(new DefaultThreadFactory("claviger-raft-task", true));

    private final Path directory;
    private final Member self;
    private final LoggedState replica;
    private final Elections elections;
    private final EventLoopGroup loops = Transport.newLoops(1, "claviger-raft");
    private final ExecutorService slow = Executors.newCachedThreadPool(new DefaultThreadFactory("claviger-slow", true));
    private final ScheduledExecutorService watcher =
            Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("claviger-watch", true));
    private final NodePort port;
    private final JournalStorage storage;
    private final Map<String, Long> heardNanos = new ConcurrentHashMap<>();
    private final Set<CompletableFuture<Void>> pending = ConcurrentHashMap.newKeySet();
    private final AtomicLong appended = new AtomicLong();
    private volatile long applied;
    private volatile @Nullable NodeImpl node;
    private volatile boolean leads;
    private volatile String leader = "";
    private volatile boolean failed;
    private volatile long votedNanos;
    private boolean wasFull;

    static {
        // The generated classes of JRaft are old, and protobuf warns of each. Only members can send them.
        System.setProperty("com.google.protobuf.use_unsafe_pre22_gencode", "true");
    }

    interface Elections {
        void leading();

        void following();

        void ledBy(String peer);
    }

    RaftLog(
            Path directory,
            String self,
            ServerAddress address,
            @Nullable NodeTls tls,
            UnaryOperator<String> answers,
            LoggedState replica,
            Elections elections)
            throws IOException {
        this.directory = directory;
        this.self = new Member(self, address);
        this.replica = replica;
        this.elections = elections;
        try {
            FormerJournal.convert(directory);
            this.storage =
                    new JournalStorage(directory.resolve(FormerJournal.ENGINE).resolve("journal"), replica);
        } catch (DamagedLogException | CorruptDataException damaged) {
            throw new ExplainedException(damaged.getMessage() + ". " + replaceAdvice(), damaged);
        }
        try {
            this.port = new NodePort(self, address, loops, tls, answers, this::receive);
            port.redirect(this.self);
        } catch (IOException | RuntimeException unusable) {
            storage.shutdown();
            loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
            throw unusable;
        }
    }

    private String replaceAdvice() {
        return "If the other nodes work, delete " + directory.getParent() + ", start this node again, and run: claviger"
                + " cluster replace " + self.node();
    }

    /** An election writes three votes in a row. With slow disks, none would end within JRaft's fixed timeout. */
    private void voted(long nanos) {
        votedNanos = System.nanoTime();
        long millis = Math.min(20_000, 10 * TimeUnit.NANOSECONDS.toMillis(nanos));
        node().getRaftOptions().setMaxElectionDelayMs((int) Math.max(DELAY_MILLIS, millis));
    }

    /** Runs ten times a second, on a thread that may wait for the lock of the node. */
    private void watch() {
        if (!leader.isEmpty() && System.nanoTime() - votedNanos > TimeUnit.SECONDS.toNanos(10)) {
            node().getRaftOptions().setMaxElectionDelayMs(DELAY_MILLIS);
        }
        boolean isFull = storage.isDiskFull();
        if (isFull && !wasFull && leads) {
            node().transferLeadershipTo(PeerId.ANY_PEER);
        }
        wasFull = isFull;
    }

    private NodeImpl node() {
        return Objects.requireNonNull(node, "this node belongs to no cluster yet");
    }

    private void receive(String peer, byte[] request, Consumer<byte[]> answer) {
        heardNanos.put(peer, System.nanoTime());
        PortRpc.receive(node(), request, answer, slow);
    }

    private synchronized void open(UUID group, Configuration first) throws IOException {
        if (node != null) {
            return;
        }
        // JRaft refuses a name that begins with a digit.
        String name = "g" + group;
        Path files = directory.resolve(FormerJournal.ENGINE);
        NodeOptions options = new PortRpc.Options(port);
        options.setInitialConf(first);
        options.setFsm(new Machine());
        options.setLogUri(files.resolve("journal").toString());
        options.setRaftMetaUri(options.getLogUri());
        options.setSnapshotUri(files.resolve("snapshot").toString());
        options.setSnapshotIntervalSecs(0); // NodeMachine asks for snapshots.
        options.setElectionTimeoutMs(ELECTION_MILLIS);
        options.setRpcDefaultTimeout(30_000); // NodePort notices a dead connection by itself.
        options.setRpcProcessorThreadPoolSize(6);
        options.setTimerPoolSize(1);
        options.setDisableCli(true);
        options.setCatchupMargin(16);
        options.getRaftOptions().setMaxElectionDelayMs(DELAY_MILLIS);
        options.getRaftOptions().setElectionHeartbeatFactor(ELECTION_MILLIS / BEAT_MILLIS);
        options.getRaftOptions().setDisruptorBufferSize(1024);
        options.setServiceFactory(new DefaultJRaftServiceFactory() {
            @Override
            public LogStorage createLogStorage(String uri, RaftOptions unused) {
                return storage;
            }

            @Override
            public RaftMetaStorage createRaftMetaStorage(String uri, RaftOptions unused) {
                return storage.votes(RaftLog.this::voted);
            }
        });
        // JRaft's own pool can refuse a task, and then replication stops for ever (its issue 1271). This one cannot.
        if (GROUPS.add(group)) {
            ThreadPoolsFactory.registerThreadPool(name, TASKS);
        }
        PeerId id = PortRpc.peer(self);
        NodeManager.getInstance().addAddress(id.getEndpoint());
        NodeImpl opened = new NodeImpl(name, id);
        node = opened;
        if (!opened.init(options)) {
            throw new IOException("the log in " + files + " cannot be opened");
        }
        port.join(group.toString());
        watcher.scheduleWithFixedDelay(this::watch, BEAT_MILLIS, BEAT_MILLIS, TimeUnit.MILLISECONDS);
    }

    private final class Machine extends NodeMachine {
        Machine() {
            super(replica, slow);
        }

        /** After a refused entry, JRaft may accept the next one. The sequencer would take it for the refused one. */
        @Override
        boolean isOwn(@Nullable Closure done) {
            if (done instanceof Appended own && own.number == applied + 1) {
                applied = own.number;
                return true;
            }
            return false;
        }

        @Override
        void snapshotIsDue() {
            node().snapshot(status -> {});
        }

        @Override
        public void onLeaderStart(long term) {
            leader = self.peer();
            leads = true;
            elections.leading();
        }

        @Override
        public void onLeaderStop(Status status) {
            leads = false;
            leader = "";
            elections.following();
        }

        @Override
        public void onStartFollowing(LeaderChangeContext change) {
            leader = PortRpc.member(change.getLeaderId().getEndpoint()).peer();
            elections.ledBy(leader);
        }

        @Override
        public void onStopFollowing(LeaderChangeContext change) {
            leader = "";
        }

        @Override
        public void onError(RaftException broken) {
            failed = true;
            replica.failed(broken);
        }
    }

    // ------------------------------------------------------------------------------------------ entries

    private final class Appended implements Closure {
        final long number = appended.incrementAndGet();
        final CompletableFuture<Void> result = new CompletableFuture<>();

        @Override
        public void run(Status status) {
            pending.remove(result);
            if (status.isOk()) {
                result.complete(null);
                return;
            }
            result.completeExceptionally(new RejectedExecutionException(status.getErrorMsg()));
            if (leads && node().isLeader()) {
                // The sequencer has stopped at this gap, so another one must begin.
                elections.following();
                elections.leading();
            }
        }
    }

    @Override
    public CompletionStage<Void> append(byte[] entry) {
        Appended done = new Appended();
        pending.add(done.result);
        try {
            node().apply(new Task(ByteBuffer.wrap(replica.stamp(entry)), done));
        } catch (IllegalStateException closing) {
            done.result.completeExceptionally(new RejectedExecutionException(closing));
        }
        return done.result;
    }

    void settle() {
        CompletableFuture.allOf(pending.toArray(new CompletableFuture<?>[0]))
                .exceptionally(refused -> null)
                .join();
        applied = appended.get();
    }

    @Override
    public CompletionStage<Void> readBarrier() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        node().readIndex(new byte[0], new ReadIndexClosure() {
            @Override
            public void run(Status status, long index, byte[] context) {
                if (status.isOk() && leads) {
                    done.complete(null);
                } else {
                    done.completeExceptionally(new RejectedExecutionException(status.getErrorMsg()));
                }
            }
        });
        return done;
    }

    @Override
    public int maxPending() {
        return MAX_PENDING;
    }

    @Override
    public void start(Replica state) {}

    // ------------------------------------------------------------------------------------------ members

    void resume(UUID group) throws IOException {
        if (storage.isNew()) {
            throw new ExplainedException("the journal of this node is missing. " + replaceAdvice());
        }
        open(group, new Configuration());
    }

    void join(UUID group) {
        try {
            if (storage.isNew() && !storage.vote(0, PeerId.emptyPeer())) {
                throw new IOException("the journal cannot be written");
            }
            open(group, new Configuration());
        } catch (IOException unusable) {
            throw new java.io.UncheckedIOException(unusable);
        }
    }

    void found(UUID group, ServerAddress address) throws IOException {
        open(group, new Configuration(List.of(PortRpc.peer(self))));
        if (!waitUntil(() -> leads, 5_000)) {
            throw new IOException("the disk is slow");
        }
    }

    private static boolean waitUntil(BooleanSupplier condition, long millis) {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        while (!condition.getAsBoolean() && System.nanoTime() < end) {
            java.util.concurrent.locks.LockSupport.parkNanos(1_000_000);
        }
        return condition.getAsBoolean();
    }

    @Override
    public String ask(ServerAddress other, String question, int seconds) throws IOException {
        return port.ask(other, question, seconds);
    }

    @Override
    public void redirect(Member moved) {
        port.redirect(moved);
    }

    @Override
    public List<Member> members() {
        return joinedMembers().stream().map(port::located).toList();
    }

    @Override
    public List<Member> joinedMembers() {
        NodeImpl open = node;
        Configuration current = open == null ? null : open.getCurrentConf();
        return current == null
                ? List.of()
                : current.getPeers().stream()
                        .map(peer -> PortRpc.member(peer.getEndpoint()))
                        .sorted(Comparator.comparing(Member::peer))
                        .toList();
    }

    /** The product takes the silence and the stored entry of each member from the answers that pass PortRpc. */
    List<ClusterControl.Node> nodes() {
        return members().stream()
                .map(each -> new ClusterControl.Node(each.node(), each.address().toString(), each.equals(self), 0, 0))
                .toList();
    }

    synchronized void setMembers(List<Member> former, List<Member> members) throws IOException {
        if (!members().equals(former)) {
            throw new IOException("the members have changed meanwhile");
        }
        // To JRaft, a member with another address would be another member.
        List<Member> joined = joinedMembers();
        Configuration next = new Configuration(members.stream()
                .map(member -> joined.stream()
                        .filter(known -> known.peer().equals(member.peer()))
                        .findFirst()
                        .orElse(member))
                .map(PortRpc::peer)
                .toList());
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        Status status;
        do {
            // JRaft gives up if a new member is silent for one election timeout, and a cold JVM can be.
            CompletableFuture<Status> done = new CompletableFuture<>();
            node().changePeers(next, done::complete);
            status = done.join();
        } while (status.getRaftError() == RaftError.ECATCHUP && System.nanoTime() < end);
        if (!status.isOk()) {
            throw new IOException("the nodes do not agree: " + status.getErrorMsg());
        }
    }

    String leader() {
        return leader;
    }

    long silentMillis() {
        long now = System.nanoTime();
        return leads ? 0 : TimeUnit.NANOSECONDS.toMillis(now - heardNanos.getOrDefault(leader, now));
    }

    boolean isClosed() {
        return watcher.isShutdown();
    }

    boolean hasFailed() {
        return failed;
    }

    boolean leads() {
        return leads;
    }

    void passLeadershipOn() {
        if (leads && node().transferLeadershipTo(PeerId.ANY_PEER).isOk()) {
            waitUntil(() -> !leader.isEmpty() && !leads, 1_500);
        }
    }

    @Override
    public void close() {
        watcher.shutdownNow();
        NodeImpl open = node;
        if (open != null) {
            CompletableFuture<Status> ended = new CompletableFuture<>();
            open.shutdown(ended::complete);
            waitUntil(ended::isDone, 5_000);
        }
        port.close();
        storage.shutdown();
        loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }
}
