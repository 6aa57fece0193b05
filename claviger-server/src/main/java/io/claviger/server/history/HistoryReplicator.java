package io.claviger.server.history;

import io.claviger.ServerAddress;
import io.claviger.server.limits.LogRateLimiter;
import io.claviger.wire.HistoryEvent;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicates the history events of each node to all other nodes of the cluster. So the history outlives a node, and is
 * complete on a new leader. Thread-safe.
 *
 * <p>A node sends its new events to all others. It sends all events that it knows to a node that has started, which may have
 * lost its disk. It also does so after a change of the leader, whose last events may have reached only some nodes.
 *
 * <p>A message is the id of the sender's run, and a line for each event. The response is the id of the receiver's run.
 */
public final class HistoryReplicator {
    /** After this many characters, the events continue in another message. */
    private static final int MESSAGE_CHARACTERS = 256 * 1024;

    private static final Executor THREADS =
            Executors.newCachedThreadPool(new DefaultThreadFactory("claviger-events", true));
    private static final Logger log = LoggerFactory.getLogger(HistoryReplicator.class);

    private final String runId = UUID.randomUUID().toString();
    private final LogRateLimiter unreadableWarning = new LogRateLimiter();
    private final LockEventHistory history;
    private final ClusterPeers nodes;
    private final Consumer<List<HistoryEvent>> newEventListener;
    private final Map<ServerAddress, PeerSender> senders = new HashMap<>();

    /** Counts the messages of runs that are not known yet. Then every node is queried for the id of its run. */
    private final AtomicLong unknownRunMessages = new AtomicLong();

    /** The other nodes of the cluster. */
    public interface ClusterPeers {
        /** The nodes of a server without a cluster. */
        ClusterPeers NONE = new ClusterPeers() {
            @Override
            public List<ServerAddress> others() {
                return List.of();
            }

            @Override
            public String leader() {
                return "";
            }

            @Override
            public String send(ServerAddress node, String message) throws IOException {
                throw new IOException("there is no cluster");
            }
        };

        List<ServerAddress> others();

        /** Returns the id of the leader; empty if there is none. */
        String leader();

        /**
         * Passes a message to {@link LockEventHistory#receive} of a node, and returns its response. <b>Blocks</b> for a
         * few seconds at most.
         */
        String send(ServerAddress node, String message) throws IOException;
    }

    /** Creates the replicator. {@code newEventListener} gets the events of other nodes that are new to this one. */
    HistoryReplicator(LockEventHistory history, ClusterPeers nodes, Consumer<List<HistoryEvent>> newEventListener) {
        this.history = history;
        this.nodes = nodes;
        this.newEventListener = newEventListener;
    }

    /** Sends each node the events that it lacks. A node that does not respond delays no other one. Never blocks. */
    synchronized CompletableFuture<Void> send() {
        List<ServerAddress> others = nodes.others();
        senders.keySet().retainAll(others);
        return CompletableFuture.allOf(others.stream()
                .map(node -> senders.computeIfAbsent(node, PeerSender::new).sendSoon())
                .toArray(CompletableFuture<?>[]::new));
    }

    /** Handles the message of another node, and returns the response. */
    String receive(String message) {
        String sender = message.lines().findFirst().orElse("");
        synchronized (this) {
            if (senders.values().stream().noneMatch(node -> node.knownRunId.equals(sender))) {
                unknownRunMessages.incrementAndGet();
            }
        }
        List<HistoryEvent> fresh = new ArrayList<>();
        Optional<String> skipped = HistoryJsonCodec.read(message.lines().skip(1), event -> {
            if (history.addPeerEvent(event)) {
                fresh.add(event);
            }
        });
        if (!fresh.isEmpty()) {
            newEventListener.accept(fresh);
        }
        if (skipped.isPresent() && unreadableWarning.isDue()) {
            log.warn(
                    "Cannot read the events of another node ({}), so the history of this node lacks them. If the other"
                            + " node has a newer version, upgrade this one.",
                    skipped.get());
        }
        return runId;
    }

    /** Sends events to one other node, and tracks which ones that node has. Its tasks run one after the other. */
    private final class PeerSender {
        private final ServerAddress node;
        private CompletableFuture<Void> running = CompletableFuture.completedFuture(null);
        private CompletableFuture<Void> queued = running;
        private volatile String knownRunId = "";
        private String knownLeader = "";
        private long seenUnknownRunMessages = -1;
        private long sent = history.begin();
        private boolean lacksAll;

        PeerSender(ServerAddress node) {
            this.node = node;
        }

        /** Returns a task that has not begun before this call. At most one task waits. */
        CompletableFuture<Void> sendSoon() {
            if (running.isDone()) {
                running = queued;
                queued = running.thenRunAsync(this::send, THREADS);
            }
            return queued;
        }

        private void send() {
            long unknownRunMessagesNow = unknownRunMessages.get();
            String leader = nodes.leader();
            if (!leader.isEmpty() && !leader.equals(knownLeader)) {
                lacksAll = true;
                knownLeader = leader;
            }
            try {
                if (unknownRunMessagesNow != seenUnknownRunMessages) {
                    sendMessage("");
                }
                List<HistoryEvent> own = history.after(sent);
                sendEvents(own);
                sent = own.isEmpty() ? sent : own.get(own.size() - 1).number();
                if (lacksAll) {
                    lacksAll = false;
                    sendAll();
                }
                seenUnknownRunMessages = unknownRunMessagesNow;
            } catch (IOException | RuntimeException silent) {
                // The next attempt begins with an empty message, which costs less.
                seenUnknownRunMessages = -1;
                log.debug("The node at {} gets its events later", node, silent);
            }
        }

        private void sendAll() throws IOException {
            try {
                sendEvents(history.newest("", 0, Integer.MAX_VALUE));
            } catch (IOException silent) {
                lacksAll = true;
                throw silent;
            }
        }

        private void sendEvents(List<HistoryEvent> events) throws IOException {
            StringBuilder lines = new StringBuilder();
            for (HistoryEvent event : events) {
                if (lines.append(HistoryJsonCodec.write(event)).length() > MESSAGE_CHARACTERS) {
                    sendMessage(lines.toString());
                    lines.setLength(0);
                }
            }
            if (!lines.isEmpty()) {
                sendMessage(lines.toString());
            }
        }

        private void sendMessage(String lines) throws IOException {
            String response = nodes.send(node, runId + "\n" + lines);
            lacksAll |= !response.equals(knownRunId);
            knownRunId = response;
        }
    }
}
