package io.claviger.server.cluster;

import io.claviger.ServerAddress;
import io.claviger.server.ClusterConfig;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.raft.MemberChangeHandle;
import io.claviger.server.cluster.raft.RaftLog;
import io.claviger.server.cluster.raft.UnfinishedMemberChangeException;
import io.claviger.server.cluster.survey.ClusterHealth;
import io.claviger.server.cluster.survey.ClusterHealthMonitor;
import io.claviger.server.cluster.survey.NodeHello;
import io.claviger.wire.ProtocolTexts;
import io.claviger.wire.Request.ManageNodes;
import io.claviger.wire.Response;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles an administrator's requests to add or remove a member or to transfer the leadership, one at a time. A change
 * continues if its client disconnects, and a retry of the request then waits for it. Thread-safe.
 */
final class MemberAdminHandler {
    /** A stopped change ends within two election timeouts, unless the new node is still being invited. */
    private static final long CANCEL_SECONDS = 30;

    private static final Logger log = LoggerFactory.getLogger(MemberAdminHandler.class);

    private final ClusterConfig config;
    private final ClusterBootstrapper bootstrapper;
    private final RaftLog raftLog;
    private final AtomicReference<@Nullable RunningChange> running = new AtomicReference<>();
    private final ClusterHealthMonitor healthMonitor;
    private final Supplier<CompletionStage<?>> appendNoOp;

    /** The effect that a change has had. */
    private enum ChangeEffect {
        /** The change is made, or cannot be undone any more. */
        IRREVERSIBLE,
        /** The leader has changed, so the change may or may not have been made. */
        UNKNOWN,
        /** The members and the leader are as before. */
        NONE
    }

    /** The result of a request. The problem is empty after a success. */
    private record ChangeResult(ChangeEffect effect, String problem) {
        static final ChangeResult DONE = new ChangeResult(ChangeEffect.IRREVERSIBLE, "");
    }

    /** A request that is being executed. */
    private record RunningChange(
            ManageNodes request, MemberChangeHandle change, CompletableFuture<ChangeResult> result) {
        boolean isFor(ManageNodes other) {
            return request.node().equals(other.node()) && request.address().equals(other.address());
        }

        String text() {
            if (request.nextLeader().isPresent()) {
                return "node '" + request.nextLeader().get() + "' takes the lead";
            }
            return "node '" + request.node() + "' is being " + (request.isRemoval() ? "removed" : "added");
        }
    }

    /** {@code appendNoOp} appends a no-op entry. */
    MemberAdminHandler(
            ClusterConfig config,
            ClusterBootstrapper bootstrapper,
            RaftLog raftLog,
            ClusterHealthMonitor healthMonitor,
            Supplier<CompletionStage<?>> appendNoOp) {
        this.config = config;
        this.bootstrapper = bootstrapper;
        this.raftLog = raftLog;
        this.healthMonitor = healthMonitor;
        this.appendNoOp = appendNoOp;
    }

    /** Changes the members as an administrator requests. Returns the problem, or an empty text. <b>Blocks.</b> */
    String manage(ManageNodes request) {
        if (request.node().isEmpty()) {
            return "";
        }
        if (request.isCancel()) {
            return cancel();
        }
        RunningChange own = new RunningChange(
                request, new MemberChangeHandle(System::nanoTime, appendNoOp), new CompletableFuture<>());
        RunningChange other = running.compareAndExchange(null, own);
        if (other != null) {
            return other.isFor(request)
                    ? other.result.join().problem()
                    : "another change is under way: " + other.text() + ". Wait for it, or run: claviger cluster cancel";
        }
        ChangeResult result = new ChangeResult(ChangeEffect.NONE, "the change has failed. Read the log of the leader");
        try {
            result = execute(request, own.change);
        } catch (RuntimeException broken) {
            log.error("The members cannot be changed", broken);
        } finally {
            running.set(null);
            own.result.complete(result);
        }
        return result.problem();
    }

    private String cancel() {
        RunningChange current = running.get();
        if (current == null) {
            return "no change of members is under way";
        }
        current.change.stop("an administrator has cancelled the change");
        ChangeResult result = current.result
                .copy()
                .completeOnTimeout(ChangeResult.DONE, CANCEL_SECONDS, TimeUnit.SECONDS)
                .join();
        return switch (result.effect()) {
            case IRREVERSIBLE -> "it is too late to cancel: " + current.text() + ". See claviger cluster status";
            case UNKNOWN -> result.problem();
            case NONE -> "";
        };
    }

    /** Returns the rows of {@code claviger cluster status}, with the progress of a node that is being added. */
    List<Response.Node> withProgress(List<Response.Node> members) {
        RunningChange current = running.get();
        List<Response.Node> rows = new ArrayList<>(members);
        for (MemberChangeHandle.JoiningNode each :
                current == null ? List.<MemberChangeHandle.JoiningNode>of() : current.change.joining()) {
            Member node = each.node();
            if (raftLog.members().stream().noneMatch(member -> member.peer().equals(node.peer()))) {
                Response.Node row = new Response.Node(
                        node.node(), node.address().toString(), ProtocolTexts.joiningState(each.progress()));
                rows.removeIf(former -> former.name().equals(row.name()));
                rows.add(row);
            }
        }
        rows.sort(Comparator.comparing(Response.Node::name));
        return rows;
    }

    private ChangeResult execute(ManageNodes request, MemberChangeHandle change) {
        try {
            if (request.nextLeader().isPresent()) {
                transferLeadership(request.nextLeader().get());
            } else if (request.isRemoval()) {
                remove(request.node(), change);
            } else {
                letIn(request.node(), request.address(), change);
            }
            return ChangeResult.DONE;
        } catch (IOException | IllegalArgumentException failed) {
            if (!change.joining().isEmpty()) {
                // The client may have disconnected by now.
                log.warn("Adding node {} has ended: {}", request.node(), failed.getMessage());
            }
            return new ChangeResult(effectOf(failed), String.valueOf(failed.getMessage()));
        }
    }

    private static ChangeEffect effectOf(Exception failed) {
        if (failed instanceof UnfinishedMemberChangeException unfinished) {
            return unfinished.isInLog() ? ChangeEffect.IRREVERSIBLE : ChangeEffect.UNKNOWN;
        }
        return ChangeEffect.NONE;
    }

    /** A leadership transfer interrupts the service even if it fails, so only a healthy node is tried. */
    private void transferLeadership(String node) throws IOException {
        List<Member> members = raftLog.members();
        Member next = members.stream()
                .filter(member -> member.node().equals(node))
                .findFirst()
                .orElseThrow(() -> new IOException(ProtocolTexts.unknownNode(node) + ". The nodes are "
                        + members.stream().map(Member::node).collect(Collectors.joining(", "))));
        if (next.peer().equals(raftLog.leader())) {
            return;
        }
        ClusterHealth health = healthMonitor.fresh();
        for (Response.Node row : health.rows()) {
            if (row.name().equals(node) && !row.healthy()) {
                throw new IOException("node '" + node + "' cannot lead, because it is not healthy: " + row.state());
            }
        }
        if (health.spare() < 0) {
            throw new IOException(
                    "the healthy nodes are no majority, so an election could fail. See claviger cluster status");
        }
        log.info("An administrator moves the leadership to node {}", node);
        if (!raftLog.transferLeadershipTo(next)) {
            throw new IOException("node '" + node + "' has not taken the lead. Read its log, and try again");
        }
    }

    private void remove(String node, MemberChangeHandle change) throws IOException {
        List<Member> known = raftLog.members();
        List<Member> others = without(node, known);
        if (others.size() == known.size()) {
            throw new IOException(ProtocolTexts.unknownNode(node));
        }
        if (others.size() < ClusterConfig.LEAST_NODES) {
            throw new IOException("a cluster needs " + ClusterConfig.LEAST_NODES + " nodes. Add another one first");
        }
        requireFollower(node);
        raftLog.coordinator().replace(known, others, change);
        log.info("Node {} no longer belongs to the cluster", node);
    }

    private static List<Member> without(String node, List<Member> members) {
        return members.stream().filter(member -> !member.node().equals(node)).toList();
    }

    private void requireFollower(String node) throws IOException {
        if (node.equals(config.node())) {
            throw new IOException(
                    "node '" + node + "' leads the cluster"
                            + healthMonitor
                                    .fresh()
                                    .successor()
                                    .map(ProtocolTexts::leadFirst)
                                    .orElse(
                                            ", and the other healthy nodes would be no majority. Nothing was changed. See claviger cluster status"));
        }
    }

    /** Adds a node, or replaces the member with its name. */
    private void letIn(String node, String address, MemberChangeHandle change) throws IOException {
        List<Member> known = raftLog.members();
        List<Member> members = new ArrayList<>(without(node, known));
        if (members.size() == known.size() && address.isEmpty()) {
            throw new IOException(ProtocolTexts.unknownNode(node) + "; to add a new one, run: claviger cluster add "
                    + node + "=HOST:PORT");
        }
        if (members.size() >= ClusterConfig.MOST_NODES) {
            throw new IOException("a cluster has " + ClusterConfig.MOST_NODES + " nodes at most. Remove one first");
        }
        Member next = address.isEmpty()
                ? findByName(node, known)
                : nodeAt(node, ServerAddress.parse(address, ClusterConfig.DEFAULT_PORT));
        if (known.stream().anyMatch(member -> member.peer().equals(next.peer()))) {
            // A node that has moved announces its address by itself.
            if (address.isEmpty() || raftLog.joinedMembers().contains(next)) {
                throw new IOException("node '" + node + "' is a member already");
            }
            return;
        }
        requireFollower(node);
        bootstrapper.invite(next.address());
        members.add(next);
        raftLog.coordinator().replace(known, members, change);
        log.info("Node {} at {} belongs to the cluster now", node, next.address());
    }

    private Member nodeAt(String node, ServerAddress address) throws IOException {
        NodeHello hello = bootstrapper.queryHello(address);
        if (!hello.node().equals(node)) {
            throw new IOException("the node at " + address + " is '" + hello.node() + "'");
        }
        return new Member(hello.peer(), address);
    }

    /** Finds the node with a member's name. A node without data announces no move, so this one may know an old address. */
    private Member findByName(String node, List<Member> known) throws IOException {
        List<ServerAddress> addresses = Stream.concat(
                        known.stream()
                                .filter(member -> member.node().equals(node))
                                .map(Member::address),
                        Stream.ofNullable(config.members().get(node)))
                .distinct()
                .toList();
        List<String> problems = new ArrayList<>();
        for (ServerAddress address : addresses) {
            try {
                return nodeAt(node, address);
            } catch (IOException notThere) {
                problems.add(String.valueOf(notThere.getMessage()));
            }
        }
        throw new IOException(String.join("; ", problems) + ". Start node " + node
                + " first. If it has another address, run: claviger cluster add " + node + "=HOST:PORT");
    }
}
