package io.claviger.server.cluster;

import io.claviger.ServerAddress;
import io.claviger.engine.CorruptDataException;
import io.claviger.server.admin.ClusterControl;
import io.claviger.server.durable.LoggedState;
import io.claviger.server.log.DamagedLogException;
import io.claviger.server.log.ExplainedException;
import io.claviger.server.log.ReplicatedLog;
import io.claviger.server.net.Transport;
import io.claviger.server.raft.Environment;
import io.claviger.server.raft.Member;
import io.claviger.server.raft.Message;
import io.claviger.server.raft.NodeState;
import io.claviger.server.raft.Raft;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The log of a cluster. An entry is durable when a majority of the nodes has it on disk. Only the leader appends entries.
 *
 * <p>One event loop receives the messages of the other nodes, and runs {@link Raft}. The journal has a thread of its own,
 * so a slow disk does not stop the messages. All public methods are thread-safe.
 */
final class RaftLog implements ReplicatedLog {
    /** How many bytes of the journal a snapshot replaces: 64 MiB. Tests set a smaller number. */
    private static final String SNAPSHOT_BYTES = "claviger.cluster.snapshot-bytes";

    private static final long DEFAULT_SNAPSHOT_BYTES = 64L << 20;

    /** A node that was away for a moment gets these entries. After a longer time it needs a snapshot. */
    private static final long KEPT_BYTES = 16L << 20;

    private static final int KEPT_ENTRIES = 16;
    private static final int MESSAGE_BYTES = 256 * 1024;

    /** With more pending entries, fewer commands would share one. */
    private static final int MAX_PENDING = 2;

    /** A leader lets another node lead if this much waits for its own disk, or if the disk becomes full. */
    private static final long MAX_UNWRITTEN_BYTES = 16L << 20;

    private static final long TICK_MILLIS = 30;
    private static final long PASS_ON_MILLIS = 1_500;
    private static final long FOUND_MILLIS = 5_000;
    private static final Logger log = LoggerFactory.getLogger(RaftLog.class);

    private final Path directory;
    private final String self;
    private final LoggedState replica;
    private final Elections elections;
    private final EventLoopGroup loops = Transport.newLoops(1, "claviger-raft");
    private final EventLoop loop = loops.next();
    private final NodeDisk disk;
    private final NodePort port;

    // Confined to the event loop.
    private final Raft raft;
    private final Map<Long, CompletableFuture<Void>> pending = new HashMap<>();
    private boolean isMember;

    private boolean wasFull;

    private volatile View view = new View(false, "", List.of(), 0, List.of());
    private volatile boolean failed;
    private volatile boolean closed;

    /** Reports changes of the leader. The methods are called on the event loop, and must not block. */
    interface Elections {
        /** This server leads now. */
        void leading();

        /** This server no longer leads. */
        void following();

        /** Another server leads now. */
        void ledBy(String peer);
    }

    /** The facts about this node that other threads may read. */
    private record View(
            boolean leads, String leader, List<Member> members, long heardNanos, List<ClusterControl.Node> nodes) {}

    /**
     * Restores the state, and opens the port for other nodes. <b>Blocks</b> until this is done.
     *
     * @param directory the directory of the journal
     * @param self the id of this node in the group
     * @param address the address at which other nodes reach this one
     * @param tls the certificates of this node; null = without TLS
     * @param answers answers the questions of other nodes, and may block
     * @param replica applies the entries
     * @throws IOException if the port is in use, or the journal is damaged
     */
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
        this.self = self;
        this.replica = replica;
        this.elections = elections;
        long snapshotBytes = Long.getLong(SNAPSHOT_BYTES, DEFAULT_SNAPSHOT_BYTES);
        NodeState state = new NodeState(new Commands(), KEPT_ENTRIES, Math.min(KEPT_BYTES, snapshotBytes));
        try {
            this.disk = openDisk(directory, state, snapshotBytes);
        } catch (IOException | RuntimeException unusable) {
            loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
            throw unusable;
        }
        try {
            this.port = new NodePort(self, address, loops, tls, answers, this::receive);
        } catch (IOException | RuntimeException unusable) {
            disk.close();
            loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
            throw unusable;
        }
        // The port passes no message on before this node joins a group, so Raft can be created after it.
        Environment environment = new Environment(disk, port, this::look);
        SplittableRandom random = new SplittableRandom(new SecureRandom().nextLong());
        this.raft = new Raft(self, state, environment, System::nanoTime, random, MESSAGE_BYTES);
    }

    private NodeDisk openDisk(Path directory, NodeState state, long snapshotBytes) throws IOException {
        try {
            return new NodeDisk(directory, state, snapshotBytes, this::run, new JournalEvents());
        } catch (DamagedLogException | CorruptDataException damaged) {
            throw new ExplainedException(damaged.getMessage() + ". " + replaceAdvice(), damaged);
        }
    }

    private String replaceAdvice() {
        return "If the other nodes work, delete " + directory.getParent() + ", start this node again, and run: claviger"
                + " cluster replace " + self.substring(0, self.indexOf('-'));
    }

    /** Passes the commands of confirmed entries on. */
    private final class Commands implements State {
        @Override
        public void restore(long index, ByteBuffer snapshot) throws IOException {
            replica.restore(index, snapshot);
        }

        @Override
        public void apply(long index, byte[] command) {
            CompletableFuture<Void> applied = pending.remove(index);
            if (applied == null) {
                // The entry is from another leader. A sequencer of this node would take it for one of its own.
                replica.follow();
            }
            replica.apply(index, command);
            if (applied != null) {
                applied.complete(null);
            }
        }
    }

    /** Passes the events of the journal on. */
    private final class JournalEvents implements NodeDisk.Listener {
        @Override
        public void written() {
            raft.written();
        }

        @Override
        public void diskFull(boolean full) {
            replica.diskFull(full);
        }

        @Override
        public void failed(Throwable cause) {
            fail(cause);
        }
    }

    // ------------------------------------------------------------------------------------------ the event loop

    /** Runs a task on the event loop. A failure ends the log, because its state is unknown then. */
    private void run(Runnable task) {
        loop.execute(() -> runGuarded(task));
    }

    private void runGuarded(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error broken) {
            fail(broken);
        }
    }

    private void fail(Throwable cause) {
        if (closed) {
            log.debug("The log was closed meanwhile", cause);
            return;
        }
        failed = true;
        log.error("The log of the cluster has failed", cause);
        replica.failed(cause);
        loop.execute(() -> failPending(cause));
    }

    private void failPending(Throwable cause) {
        List<CompletableFuture<Void>> unanswered = List.copyOf(pending.values());
        pending.clear();
        unanswered.forEach(entry -> entry.completeExceptionally(cause));
    }

    private void receive(String peer, Message message) {
        runGuarded(() -> raft.receive(peer, message));
    }

    private void tick() {
        if (failed || closed) {
            return;
        }
        raft.tick();
        boolean isFull = disk.isFull();
        if ((isFull && !wasFull) || disk.unwrittenBytes() > MAX_UNWRITTEN_BYTES) {
            raft.passOn();
        }
        wasFull = isFull;
        look();
    }

    /** Updates the view for other threads, and reports the differences. */
    private void look() {
        View former = view;
        View current = new View(raft.leads(), raft.leader(), raft.members(), raft.heardNanos(), progress());
        view = current;
        if (former.leader.equals(self) && !current.leader.equals(self)) {
            failPending(new RejectedExecutionException("this node no longer leads the cluster"));
            elections.following();
        }
        if (current.leads && !former.leads) {
            elections.leading();
        }
        if (!current.leader.isEmpty() && !current.leader.equals(former.leader) && !current.leader.equals(self)) {
            elections.ledBy(current.leader);
        }
    }

    private List<ClusterControl.Node> progress() {
        long now = System.nanoTime();
        Map<String, Raft.Progress> known = new HashMap<>();
        raft.progress().forEach(each -> known.put(each.member().peer(), each));
        return raft.members().stream()
                .map(member -> {
                    Raft.Progress other = known.get(member.peer());
                    return new ClusterControl.Node(
                            member.node(),
                            member.address().toString(),
                            member.peer().equals(self),
                            other == null ? 0 : TimeUnit.NANOSECONDS.toMillis(now - other.heardNanos()),
                            other == null ? raft.confirmed() : other.stored());
                })
                .sorted(Comparator.comparing(ClusterControl.Node::name))
                .toList();
    }

    // ------------------------------------------------------------------------------------------ members

    /**
     * Continues as a member of a group.
     *
     * @throws IOException if the journal is gone. Then this node does not know how it has voted
     */
    void resume(UUID group) throws IOException {
        if (raft.isNew()) {
            throw new ExplainedException("the journal of this node is missing. " + replaceAdvice());
        }
        open(group);
    }

    /** Waits for a group to add this node. <b>Blocks</b> until the disk is ready for that. */
    void join(UUID group) {
        open(group);
        CompletableFuture<Void> joined = new CompletableFuture<>();
        run(joined, () -> raft.join(() -> joined.complete(null)));
        joined.join();
    }

    private void open(UUID group) {
        port.join(group.toString());
        run(() -> {
            if (!isMember) {
                isMember = true;
                loop.scheduleWithFixedDelay(
                        () -> runGuarded(this::tick), TICK_MILLIS, TICK_MILLIS, TimeUnit.MILLISECONDS);
            }
        });
    }

    /**
     * Founds a group, of which this node is the only member for now. <b>Blocks</b> until this is on the disk.
     *
     * @throws IOException if that takes more than some seconds. Then this method must be called again
     */
    void found(UUID group, ServerAddress address) throws IOException {
        if (view.members.isEmpty()) {
            open(group);
            run(() -> raft.found(new Member(self, address)));
        }
        if (!waitUntil(() -> view.leads, FOUND_MILLIS)) {
            throw new IOException("the disk is slow");
        }
    }

    private static boolean waitUntil(BooleanSupplier condition, long millis) {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        try {
            while (!condition.getAsBoolean() && System.nanoTime() < end) {
                Thread.sleep(1);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        return condition.getAsBoolean();
    }

    /** Asks another node a question, see {@link NodePort#ask}. */
    String ask(ServerAddress node, String question, int seconds) throws IOException {
        return port.ask(node, question, seconds);
    }

    /** Returns the members of the group, as far as this node knows them. */
    List<Member> members() {
        return view.members;
    }

    /** Returns the members with their state, as the leader knows it. */
    List<ClusterControl.Node> nodes() {
        return view.nodes;
    }

    /**
     * Replaces the members of the group. <b>Blocks</b> until the new members have all data.
     *
     * @param former the members that the caller has seen
     * @throws IOException if the members have changed since, this server does not lead, or a new member does not answer
     */
    void setMembers(List<Member> former, List<Member> members) throws IOException {
        CompletableFuture<Void> done = new CompletableFuture<>();
        run(done, () -> raft.change(former, members, done));
        try {
            done.join();
        } catch (CompletionException failure) {
            throw new IOException("the nodes do not agree: " + NodePort.reason(failure), failure);
        }
    }

    /** Returns the id of the leader; empty if this node knows none. */
    String leader() {
        return view.leader;
    }

    /** Returns how long this node has not heard from the leader; 0 if it leads. */
    long silentMillis() {
        View current = view;
        return current.leader.equals(self) ? 0 : TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - current.heardNanos);
    }

    /** Returns whether the log has ended by itself. */
    boolean hasFailed() {
        return failed;
    }

    /** Lets another node lead, if one is ready. <b>Blocks</b> until this node no longer leads. */
    void passLeadershipOn() {
        run(raft::passOn);
        waitUntil(() -> !view.leads, PASS_ON_MILLIS);
    }

    /**
     * Waits until the entries are confirmed that this node has appended so far. <b>Blocks</b>, unless this node stops
     * leading. A sequencer must not begin earlier: it would take them for its own.
     */
    void settle() {
        CompletableFuture<Void> settled = new CompletableFuture<>();
        run(
                settled,
                () -> CompletableFuture.allOf(pending.values().toArray(new CompletableFuture<?>[0]))
                        .whenComplete((applied, failure) -> settled.complete(null)));
        settled.exceptionally(closing -> null).join();
    }

    // ------------------------------------------------------------------------------------------ entries

    @Override
    public void start(Replica state) {
        // The constructor has started the log, since other nodes may send entries at any time.
    }

    @Override
    public CompletionStage<Void> append(byte[] entry) {
        CompletableFuture<Void> applied = new CompletableFuture<>();
        run(applied, () -> pending.put(raft.append(replica.stamp(entry)), applied));
        return applied;
    }

    @Override
    public CompletionStage<Void> readBarrier() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        run(done, () -> raft.read(done));
        return done;
    }

    /** Runs a task that this node can refuse. */
    private void run(CompletableFuture<Void> result, Runnable task) {
        try {
            run(() -> {
                try {
                    task.run();
                } catch (RejectedExecutionException notLeading) {
                    result.completeExceptionally(notLeading);
                }
            });
        } catch (RejectedExecutionException closed) {
            result.completeExceptionally(closed);
        }
    }

    @Override
    public int maxPending() {
        return MAX_PENDING;
    }

    /** Returns whether this node leads, so that it may append entries. */
    boolean leads() {
        return view.leads;
    }

    @Override
    public void close() {
        run(raft::stepDown);
        closed = true;
        port.close();
        disk.close();
        loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }
}
