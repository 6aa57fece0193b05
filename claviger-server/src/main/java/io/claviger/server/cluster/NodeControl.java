package io.claviger.server.cluster;

import io.claviger.server.admin.ClusterControl;
import io.claviger.server.cluster.raft.StateChecks;
import io.claviger.server.cluster.survey.Census;
import io.claviger.server.cluster.survey.NodeSurvey;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;

/** Passes the requests of administrators to the parts of a node. Thread-safe; never blocks. */
final class NodeControl implements ClusterControl {
    private static final Executor THREADS =
            Executors.newCachedThreadPool(new DefaultThreadFactory("claviger-members", true));

    private final NodeSurvey survey;
    private final MemberChanges changes;
    private final StateChecks checks;

    NodeControl(NodeSurvey survey, MemberChanges changes, StateChecks checks) {
        this.survey = survey;
        this.changes = changes;
        this.checks = checks;
    }

    @Override
    public CompletionStage<Response.Nodes> manageNodes(Request.ManageNodes request) {
        return CompletableFuture.supplyAsync(
                () -> {
                    String problem = changes.manage(request);
                    Census census = problem.isEmpty() ? survey.fresh() : survey.latest();
                    return new Response.Nodes(request.sequence(), changes.withProgress(census.rows()), problem);
                },
                THREADS);
    }

    @Override
    public CompletionStage<Response.Comparison> compare(Request.CompareStates request) {
        return checks.check(request.sequence());
    }

    @Override
    public Set<String> differingNodes() {
        return checks.differing();
    }

    @Override
    public List<NodeStatus> nodes() {
        return survey.latest().figures();
    }

    @Override
    public int spareNodes() {
        return survey.latest().spare();
    }

    @Override
    public CompletionStage<Void> refresh() {
        return survey.refresh();
    }

    @Override
    public List<Response.Node> states() {
        return changes.withProgress(survey.latest().rows());
    }

    @Override
    public Optional<String> notReadyReason() {
        return survey.latest().unready();
    }

    @Override
    public Optional<LocalNodeStats> localStats() {
        return Optional.of(survey.figures());
    }
}
