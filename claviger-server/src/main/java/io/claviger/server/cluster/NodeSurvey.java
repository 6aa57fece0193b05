package io.claviger.server.cluster;

import io.claviger.ServerAddress;
import io.claviger.server.ClusterConfig;
import io.claviger.server.admin.ClusterControl;
import io.claviger.server.cluster.NodeStates.Seen;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.raft.RaftLog;
import io.claviger.server.cluster.raft.StateChecks;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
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
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Asks the nodes about themselves, and keeps their last answers. It needs no leader. Thread-safe; never blocks. */
final class NodeSurvey implements ClusterControl {
    private static final int ANSWER_SECONDS = 2;
    private static final long REFRESH_MILLIS = 500;
    private static final Executor THREADS =
            Executors.newCachedThreadPool(new DefaultThreadFactory("claviger-survey", true));

    private final ClusterConfig config;
    private final MemberChanges changes;
    private final StateChecks checks;
    private final RaftLog entries;
    private final Supplier<NodeReport> own;
    private final Map<ServerAddress, NodeReport> reports = new ConcurrentHashMap<>();
    private final Map<ServerAddress, CompletableFuture<Void>> questions = new ConcurrentHashMap<>();
    private volatile NodeReport ownReport;

    /** Creates a survey. {@code own} returns the report of this node, and may read files. */
    NodeSurvey(ClusterConfig config, Membership membership, StateChecks checks, Supplier<NodeReport> own) {
        this.checks = checks;
        this.config = config;
        this.changes = membership.changes();
        this.entries = membership.log();
        this.own = own;
        this.ownReport = own.get();
    }

    private List<Seen> seen() {
        List<Member> members = entries.members();
        // During the first start, the founder is the only member.
        Stream<Seen> nodes = members.size() > 1
                ? members.stream().map(member -> seen(member.node(), member.address(), member.peer()))
                : config.members().entrySet().stream().map(node -> seen(node.getKey(), node.getValue(), ""));
        return nodes.sorted(Comparator.comparing(Seen::name)).toList();
    }

    private Seen seen(String name, ServerAddress address, String peer) {
        return new Seen(
                name,
                address,
                peer,
                Optional.ofNullable(name.equals(config.node()) ? ownReport : reports.get(address)));
    }

    /** Returns the addresses of the other nodes. */
    List<ServerAddress> others() {
        return seen().stream()
                .filter(node -> !node.name().equals(config.node()))
                .map(Seen::address)
                .toList();
    }

    /** Asks all nodes, except those that still owe an answer. Each question takes 2 seconds at most. */
    CompletableFuture<Void> askAll() {
        Stream<CompletableFuture<Void>> answers = others().stream()
                .map(node -> questions.compute(
                        node,
                        (same, open) -> open == null || open.isDone()
                                ? CompletableFuture.runAsync(() -> ask(node), THREADS)
                                : open));
        CompletableFuture<Void> self = CompletableFuture.runAsync(() -> ownReport = own.get(), THREADS);
        return CompletableFuture.allOf(Stream.concat(answers, Stream.of(self)).toArray(CompletableFuture<?>[]::new));
    }

    private void ask(ServerAddress node) {
        try {
            String answer = entries.ask(node, NodeReport.QUESTION, ANSWER_SECONDS);
            reports.put(
                    node,
                    answer.equals(NodeReport.UNKNOWN_QUESTION)
                            ? NodeReport.decodeFirstForm(entries.ask(node, NodeReport.FIRST_QUESTION, ANSWER_SECONDS))
                            : NodeReport.decode(answer));
        } catch (IOException | IllegalArgumentException silent) {
            reports.remove(node);
        }
    }

    /** Returns why this node serves no client, from the last answers. */
    String outage() {
        return new NodeStates(ownReport, seen()).outage();
    }

    @Override
    public CompletionStage<Response.Nodes> answer(Request.ManageNodes request) {
        return CompletableFuture.supplyAsync(() -> changes.manage(request), THREADS)
                .thenCompose(problem ->
                        askAll().thenApply(asked -> new Response.Nodes(request.sequence(), states(), problem)));
    }

    @Override
    public CompletionStage<Response.Comparison> compare(Request.CompareStates request) {
        return checks.check(request.sequence());
    }

    @Override
    public Set<String> differing() {
        return checks.differing();
    }

    @Override
    public List<Node> nodes() {
        return entries.nodes();
    }

    @Override
    public CompletionStage<Void> refresh() {
        return askAll().completeOnTimeout(null, REFRESH_MILLIS, TimeUnit.MILLISECONDS);
    }

    @Override
    public List<Response.Node> states() {
        return changes.withProgress(new NodeStates(ownReport, seen()).states(differing()));
    }

    @Override
    public Optional<Vitals> vitals(String node) {
        return seen().stream()
                .filter(each -> each.name().equals(node))
                .findFirst()
                .flatMap(Seen::report)
                .map(NodeReport::vitals);
    }
}
