package io.claviger.server.cluster.survey;

import io.claviger.ServerAddress;
import io.claviger.server.ClusterConfig;
import io.claviger.server.admin.ClusterControl;
import io.claviger.server.admin.ClusterControl.NodeVitals;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.port.PeerQueryDispatcher;
import io.claviger.server.cluster.raft.RaftLogGauges;
import io.claviger.server.cluster.raft.RaftLog;
import io.claviger.wire.Version;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the facts for a {@link Census}: asks the nodes about themselves, and keeps their last answers. It needs no
 * leader. Thread-safe.
 *
 * <p>Heartbeats need no disk, so only a new entry shows who confirms changes. The leader appends an empty one before it
 * answers an administrator, and regularly in between.
 */
public final class NodeSurvey {
    private static final long WATCH_MILLIS = 500;

    /** The leader appends its entry, and asks healthy nodes, every 5 s. */
    private static final int WATCHES_PER_PROBE = 10;

    /** A node without a leader logs the reason every 10 s. */
    private static final int WATCHES_PER_WARNING = 20;

    /** A healthy node confirms an entry within the election timeout and this time. */
    private static final Duration DISK_TIME = Duration.ofSeconds(1);

    /** How long an administrator waits at most for the nodes to confirm an entry. */
    private static final long SETTLE_MILLIS = 3_000;

    private static final long FIRST_POLL_MILLIS = 5;
    private static final Executor THREADS =
            Executors.newCachedThreadPool(new DefaultThreadFactory("claviger-survey", true));
    private static final Logger log = LoggerFactory.getLogger(NodeSurvey.class);

    private final ClusterConfig config;
    private final RaftLog entries;
    private final RaftLogGauges gauges;
    private final Local local;
    private final Pace pace;
    private final long silenceMillis;
    private final long startedNanos = System.nanoTime();
    private final Map<ServerAddress, Seen.Reply> replies = new ConcurrentHashMap<>();
    private final Map<ServerAddress, CompletableFuture<Void>> questions = new ConcurrentHashMap<>();
    private final Map<ServerAddress, Long> silentSinceNanos = new ConcurrentHashMap<>();
    private final ScheduledExecutorService watcher =
            Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("claviger-survey-watch", true));
    private volatile Card card;
    private volatile CompletableFuture<?> probe = CompletableFuture.completedFuture(true);

    // Confined to the watcher.
    private final HealthLog health = new HealthLog();
    private long watches;
    private long watchesWithoutLeader;

    /**
     * The other parts of this node. Only {@code card} may block.
     *
     * @param obstacle returns why this node serves no client despite a leader, as words that follow its name
     * @param differing returns the names of the nodes whose state differs
     * @param write appends an entry that changes nothing, and completes when a majority has it
     */
    public record Local(
            Supplier<Card> card,
            Supplier<Optional<String>> obstacle,
            Supplier<Set<String>> differing,
            Supplier<CompletionStage<?>> write) {}

    /** Creates a survey, and answers those of the other nodes. */
    public NodeSurvey(ClusterConfig config, RaftLog entries, Local local) {
        this.config = config;
        this.entries = entries;
        this.gauges = entries.gauges();
        this.local = local;
        this.card = local.card.get();
        this.silenceMillis = config.electionTimeout().toMillis() + WATCH_MILLIS;
        this.pace = new Pace(config.electionTimeout().plus(DISK_TIME), System::nanoTime);
        entries.queries().register(NodeReport.QUERY, none -> report(readCard()));
        entries.queries().register(NodeReport.FIRST_QUERY, none -> report(readCard()));
        entries.queries().register(NodeState.QUERY, peer -> report(card).standing(peer));
    }

    /** Keeps the answers up to date, and logs faults, until the log is closed. */
    public void start() {
        var unused = watcher.scheduleWithFixedDelay(this::watch, 0, WATCH_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void watch() {
        if (entries.isClosed()) {
            watcher.shutdown();
            return;
        }
        try {
            readCard();
            Census census = latest();
            health.observe(census, System.nanoTime());
            boolean isDue = entries.leads() && ++watches % WATCHES_PER_PROBE == 0;
            // The reserve of a full disk is for renewals and releases.
            if (isDue && census.nodes().stream().noneMatch(Seen::isDiskFull)) {
                var unused = probe();
            }
            boolean isInDoubt = entries.leads()
                    ? watches % 2 == 0 && !census.nodes().stream().allMatch(census::isHealthy)
                    : !census.isHealthy(census.self());
            if (isDue || isInDoubt) {
                var unused = ask(others());
            }
            watchesWithoutLeader = leader().isEmpty() ? watchesWithoutLeader + 1 : 0;
            if (watchesWithoutLeader % WATCHES_PER_WARNING == WATCHES_PER_WARNING - 1
                    && !entries.members().isEmpty()) {
                THREADS.execute(this::logNextStep);
            }
        } catch (RuntimeException broken) {
            log.warn("The nodes cannot be surveyed", broken);
        }
    }

    // ------------------------------------------------------------------------------------------ this node

    /** Reads files until this node belongs to a cluster. From then on, its card stays the same. */
    private synchronized Card readCard() {
        if (!card.isInGroup()) {
            card = local.card.get();
        }
        return card;
    }

    /** Returns the id of the leader; empty if there is none, or this node does not hear from it. Never blocks. */
    public String leader() {
        return entries.silentMillis() > silenceMillis ? "" : entries.leader();
    }

    private NodeReport report(Card own) {
        NodeVitals vitals = new NodeVitals(
                System.nanoTime() - startedNanos,
                gauges.diskNanos(),
                gauges.isDiskFull(),
                Version.number(),
                Version.commit().orElse(""));
        NodeReport.Details details = new NodeReport.Details(
                entries.members().stream().map(Member::peer).toList(),
                entries.lastStored(),
                gauges.isDiskHanging(),
                gauges.isSnapshotDamaged(),
                local.obstacle.get().orElse(""));
        return new NodeReport(own, leader(), vitals, Optional.of(details));
    }

    /** Returns the figures of this node. Never blocks. */
    public ClusterControl.LocalNodeStats figures() {
        return new ClusterControl.LocalNodeStats(
                config.node(),
                entries.leads(),
                !leader().isEmpty(),
                gauges.term(),
                gauges.elections(),
                Math.max(0, gauges.newest() - entries.lastStored()),
                gauges.diskNanos(),
                gauges.isDiskFull());
    }

    // ------------------------------------------------------------------------------------------ reading

    /** Returns the census from the last answers. Never blocks. */
    public Census latest() {
        Census.Standard standard = standard();
        NodeReport own = report(card);
        String peer = own.card().peer();
        Seen self = new Seen(
                config.node(), config.address(), peer, Seen.Reply.of(own, own.standing(peer)), Optional.empty());
        Function<Member, Seen> ofMember = member -> seen(self, member.node(), member.address(), member.peer());
        List<Member> members = entries.members();
        // During the first start, the founder is the only member.
        Stream<Seen> nodes = members.size() > 1
                ? members.stream().map(ofMember)
                : config.members().entrySet().stream().map(node -> seen(self, node.getKey(), node.getValue(), ""));
        return new Census(
                self,
                nodes.sorted(Comparator.comparing(Seen::name)).toList(),
                entries.formerMembers().stream().map(ofMember).toList(),
                standard,
                local.differing.get());
    }

    private Census.Standard standard() {
        // An index that another thread has overtaken would look like dropped entries.
        synchronized (pace) {
            boolean hasLeader = !leader().isEmpty();
            long newest = gauges.newest();
            return new Census.Standard(newest, pace.due(newest, hasLeader), silenceMillis);
        }
    }

    private Seen seen(Seen self, String name, ServerAddress address, String peer) {
        if (name.equals(self.name())) {
            return new Seen(name, address, peer, self.reply(), Optional.empty());
        }
        boolean isLinked = !peer.isEmpty() && self.report().orElseThrow().leads();
        return new Seen(
                name,
                address,
                peer,
                replies.getOrDefault(address, Seen.Reply.none(address + " does not answer", false)),
                isLinked ? Optional.of(gauges.replicationStatus(peer)) : Optional.empty());
    }

    /** Returns a census from new answers, after the members had time to confirm a new entry. <b>Blocks</b> for seconds. */
    public Census fresh() {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(SETTLE_MILLIS);
        long index = gauges.newest() + (probe.isDone() ? 1 : 0);
        CompletableFuture<?> written = probe();
        ask(others()).join();
        Census census = latest();
        for (long pause = FIRST_POLL_MILLIS; !census.isSettled(index); pause = Math.min(2 * pause, WATCH_MILLIS)) {
            if (!entries.leads() || written.isCompletedExceptionally() || System.nanoTime() - end > 0) {
                break;
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(pause));
            // Not the silent nodes, which would delay each round.
            ask(census.members()
                            .filter(Predicate.not(census::isHealthy))
                            .map(Seen::address)
                            .toList())
                    .join();
            census = latest();
        }
        return census;
    }

    /** Appends an empty entry, unless the last one still waits for a majority. */
    private CompletableFuture<?> probe() {
        if (probe.isDone() && entries.leads()) {
            probe = local.write.get().toCompletableFuture();
        }
        return probe;
    }

    /** Explains why this node has no leader, and what to do about it. <b>Blocks</b> until the nodes have answered. */
    public String nextStep() {
        List<ServerAddress> all = Stream.of(
                        others().stream(),
                        config.members().values().stream(),
                        entries.formerMembers().stream().map(Member::address))
                .flatMap(addresses -> addresses)
                .distinct()
                .toList();
        ask(all).join();
        readCard();
        return NextStep.of(
                latest(),
                all.stream()
                        .flatMap(node -> Stream.ofNullable(replies.get(node)))
                        .flatMap(reply -> reply.report().stream())
                        .toList());
    }

    private void logNextStep() {
        String step = nextStep();
        // Asking silent nodes takes seconds, in which an election may have succeeded.
        if (leader().isEmpty() && !entries.isClosed()) {
            log.warn(step);
        }
    }

    // ------------------------------------------------------------------------------------------ asking

    /** Returns the addresses of the other nodes. Never blocks. */
    public List<ServerAddress> others() {
        return latest().nodes().stream()
                .filter(node -> !node.name().equals(config.node()))
                .map(Seen::address)
                .distinct()
                .toList();
    }

    /** Asks the other nodes. The stage completes when all have answered, or after half a second. */
    public CompletionStage<Void> refresh() {
        return ask(others()).completeOnTimeout(null, WATCH_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Asks nodes, except those that still owe an answer. */
    private CompletableFuture<Void> ask(List<ServerAddress> nodes) {
        return CompletableFuture.allOf(nodes.stream()
                .map(node -> questions.compute(
                        node,
                        (same, open) -> open == null || open.isDone()
                                ? CompletableFuture.runAsync(() -> note(node, replyOf(node)), THREADS)
                                : open))
                .toArray(CompletableFuture<?>[]::new));
    }

    private void note(ServerAddress node, Seen.Reply reply) {
        replies.put(node, reply);
        if (reply.report().isPresent()) {
            silentSinceNanos.remove(node);
        } else {
            silentSinceNanos.putIfAbsent(node, System.nanoTime());
        }
    }

    /** Returns whether a member at an address was heard well after its queries began to fail. */
    private boolean isStillLinked(ServerAddress node) {
        long now = System.nanoTime();
        long failingMillis = TimeUnit.NANOSECONDS.toMillis(now - silentSinceNanos.getOrDefault(node, now));
        return entries.members().stream()
                .filter(member -> member.address().equals(node))
                .anyMatch(member -> gauges.replicationStatus(member.peer()).silentMillis() + WATCH_MILLIS < failingMillis);
    }

    private Seen.Reply replyOf(ServerAddress node) {
        PeerQueryDispatcher queries = entries.queries();
        String peer = readCard().peer();
        try {
            try {
                NodeReport report = queries.query(node, NodeReport.QUERY);
                return Seen.Reply.of(report, report.standing(peer));
            } catch (PeerQueryDispatcher.VersionMismatchException released) {
                NodeReport report = queries.query(node, NodeReport.FIRST_QUERY);
                boolean mayOmitThisNode = leader().isEmpty() && !report.leader().isEmpty();
                return Seen.Reply.of(
                        report, mayOmitThisNode ? queries.query(node, NodeState.QUERY, peer) : report.standing(peer));
            }
        } catch (IOException silent) {
            return Seen.Reply.none(String.valueOf(silent.getMessage()), isStillLinked(node));
        }
    }
}
