package io.claviger.server.cluster.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.claviger.internal.text.UrlEncodedFields;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.port.PeerQuery;
import io.claviger.server.cluster.port.PeerQuery.TextCodec;
import io.claviger.server.net.FaultLogger;
import io.claviger.wire.Response;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when the nodes compare their states, and keeps the alarms. An alarm stops nothing, because the majority can be the
 * damaged side. Thread-safe.
 *
 * <p>Each node requests a comparison from the leader when it has a new snapshot or a new leader, and so also after its
 * start. The leader makes one comparison at a time. It sends the alarms to all nodes, so that the next leader has them.
 */
public final class ConsistencyCheckScheduler {
    private static final PeerQuery<PeerQuery.NoArgument, String> REQUEST = PeerQuery.of("compare soon", TextCodec.TEXT);
    private static final PeerQuery<DivergenceAlarms, String> ALARMS = new PeerQuery<>(
            "alarms ",
            PeerQuery.DEFAULT_TIMEOUT_SECONDS,
            new TextCodec<>(DivergenceAlarms::encode, DivergenceAlarms::decode),
            TextCodec.TEXT);
    private static final String OK = "ok";
    private static final int FORMAT = 1;
    private static final String TO = "to";
    private static final String INDEX = "index";
    private static final String PEER = "peer";
    private static final long POLL_INTERVAL_MILLIS = 1_000;

    /** The nodes can begin a snapshot in this pause, however often administrators request comparisons. */
    private static final long GAP_MILLIS = 200;

    /** The requests within this delay share a comparison, and clients reconnect first after an election. */
    private static final Duration DELAY = Duration.ofSeconds(5);

    /** After a comparison, the next automatic one waits this many times as long as it took. */
    private static final int PAUSE_FACTOR = 10;

    /** A comparison is repeated after this time, unless all members were equal. */
    private static final Duration REPEAT_INTERVAL = Duration.ofMinutes(10);

    private static final Logger log = LoggerFactory.getLogger(ConsistencyCheckScheduler.class);

    private final String self;
    private final RaftLog raftLog;
    private final StateDigestCollector collector;
    private final ScheduledExecutorService thread =
            Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("claviger-compare", true));
    private final AtomicBoolean isRequested = new AtomicBoolean();

    /** The ids of the members whose state differs. */
    private volatile Set<String> alarms = Set.of();

    /** The comparison for administrators that has not begun yet. Guarded by this. */
    private @Nullable CompletableFuture<DigestComparison> next;

    // Confined to the thread.
    private String lastCause = "";
    private long earliestNanos = System.nanoTime();
    private Optional<Long> dueNanos = Optional.empty();

    /** Reports to the member {@code to} whose states differ after an entry. */
    private record DivergenceAlarms(String to, long index, Set<String> peers) {
        static DivergenceAlarms decode(String text) {
            UrlEncodedFields fields = UrlEncodedFields.read(text.getBytes(UTF_8), FORMAT);
            return new DivergenceAlarms(fields.text(TO), fields.number(INDEX), Set.copyOf(fields.all(PEER)));
        }

        String encode() {
            UrlEncodedFields fields =
                    UrlEncodedFields.ofFormat(FORMAT).add(TO, to).add(INDEX, index);
            peers.forEach(peer -> fields.add(PEER, peer));
            return fields.encoded();
        }
    }

    /** Creates the scheduler of the member with the id {@code self}. */
    public ConsistencyCheckScheduler(String self, RaftLog raftLog) {
        this.self = self;
        this.raftLog = raftLog;
        this.collector = new StateDigestCollector(self, raftLog);
        raftLog.queries().register(REQUEST, none -> {
            isRequested.set(true);
            return OK;
        });
        raftLog.queries().register(ALARMS, received -> {
            if (received.to.equals(self)) {
                setAlarms(received.peers, received.index);
            }
            return OK;
        });
    }

    public void start() {
        var unused = thread.scheduleWithFixedDelay(
                FaultLogger.around(this::compareIfDue),
                POLL_INTERVAL_MILLIS,
                POLL_INTERVAL_MILLIS,
                TimeUnit.MILLISECONDS);
    }

    private void compareIfDue() {
        try {
            requestIfChanged();
            if (!raftLog.leads()) {
                return;
            }
            long now = System.nanoTime();
            long soon = now + DELAY.toNanos();
            if (isRequested.getAndSet(false)) {
                dueNanos = Optional.of(dueNanos.filter(due -> due - soon < 0).orElse(soon));
            }
            if (dueNanos.filter(due -> now - due >= 0).isPresent() && now - earliestNanos >= 0) {
                compare();
            }
        } catch (IOException | RuntimeException notNow) {
            log.debug("The states cannot be compared now", notNow);
        }
    }

    private void requestIfChanged() throws IOException {
        String leader = raftLog.leader();
        String cause = leader.isEmpty() ? "" : leader + " " + raftLog.digests().snapshotIndex();
        if (!cause.equals(lastCause)) {
            for (Member member : raftLog.members()) {
                if (member.peer().equals(leader)) {
                    raftLog.queries().query(member.address(), REQUEST);
                }
            }
            lastCause = cause;
        }
    }

    /** Compares the states in a comparison that begins after this call. Never blocks. */
    public synchronized CompletionStage<Response.Comparison> check(long sequence) {
        CompletableFuture<DigestComparison> shared = next;
        if (shared == null) {
            shared = new CompletableFuture<>();
            next = shared;
            try {
                thread.execute(this::checkNext);
            } catch (RejectedExecutionException closing) {
                shared.completeExceptionally(closing);
            }
        }
        return shared.handle((comparison, failure) -> failure == null
                ? comparison.response(sequence)
                : new Response.Comparison(sequence, 0, List.of(), "the leader has changed or stopped. Try again"));
    }

    private void checkNext() {
        // Not a delay of the task, which would elapse during the previous comparison.
        try {
            Thread.sleep(GAP_MILLIS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        CompletableFuture<DigestComparison> shared;
        synchronized (this) {
            shared = next;
            next = null;
        }
        if (shared != null) {
            try {
                shared.complete(compare());
            } catch (RuntimeException deposed) {
                shared.completeExceptionally(deposed);
            }
        }
    }

    private DigestComparison compare() {
        long begun = System.nanoTime();
        DigestComparison comparison = collector.collect();
        long now = System.nanoTime();
        earliestNanos = now + PAUSE_FACTOR * (now - begun);
        dueNanos = comparison.isAllEqual() ? Optional.empty() : Optional.of(now + REPEAT_INTERVAL.toNanos());
        log.debug("Compared the states: {}", comparison);
        Set<String> found = comparison.alarmsAfter(alarms);
        setAlarms(found, comparison.index());
        for (DigestComparison.MemberDigest memberDigest : comparison.digests()) {
            if (!memberDigest.digest().isEmpty()
                    && !memberDigest.member().peer().equals(self)) {
                sendAlarms(memberDigest.member(), found, comparison.index());
            }
        }
        return comparison;
    }

    private void sendAlarms(Member member, Set<String> found, long index) {
        try {
            raftLog.queries().query(member.address(), ALARMS, new DivergenceAlarms(member.peer(), index, found));
        } catch (IOException silent) {
            log.debug("Node {} gets the alarms after the next comparison", member.node(), silent);
        }
    }

    private synchronized void setAlarms(Set<String> found, long index) {
        if (found.equals(alarms)) {
            return;
        }
        alarms = found;
        if (found.isEmpty()) {
            log.info("The states of the nodes no longer differ after entry {}", index);
        } else {
            log.error(
                    "The states of the nodes differ after entry {}: the digest of {} is not that of a majority. Either"
                            + " side may have lost confirmed changes. Run claviger cluster check, and see recovery.md in"
                            + " the manual",
                    index,
                    differing().stream().map(node -> "node " + node).collect(Collectors.joining(" and ")));
        }
    }

    /** Returns the names of the members whose state differs, in their order. Never blocks. */
    public Set<String> differing() {
        Set<String> peers = alarms;
        return raftLog.members().stream()
                .filter(member -> peers.contains(member.peer()))
                .map(Member::node)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Begins no more comparisons. */
    public void close() {
        thread.shutdown();
    }
}
