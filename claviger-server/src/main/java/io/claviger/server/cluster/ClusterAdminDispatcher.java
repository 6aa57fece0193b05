package io.claviger.server.cluster;

import io.claviger.server.admin.ClusterControl;
import io.claviger.server.cluster.raft.ConsistencyCheckScheduler;
import io.claviger.server.cluster.survey.ClusterHealth;
import io.claviger.server.cluster.survey.ClusterHealthMonitor;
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

/** Dispatches the requests of administrators to the components of a node. Thread-safe; never blocks. */
final class ClusterAdminDispatcher implements ClusterControl {
    private static final Executor THREADS =
            Executors.newCachedThreadPool(new DefaultThreadFactory("claviger-members", true));

    private final ClusterHealthMonitor healthMonitor;
    private final MemberAdminHandler memberAdmin;
    private final ConsistencyCheckScheduler consistencyChecks;

    ClusterAdminDispatcher(
            ClusterHealthMonitor healthMonitor,
            MemberAdminHandler memberAdmin,
            ConsistencyCheckScheduler consistencyChecks) {
        this.healthMonitor = healthMonitor;
        this.memberAdmin = memberAdmin;
        this.consistencyChecks = consistencyChecks;
    }

    @Override
    public CompletionStage<Response.Nodes> manageNodes(Request.ManageNodes request) {
        return CompletableFuture.supplyAsync(
                () -> {
                    String problem = memberAdmin.manage(request);
                    ClusterHealth health = problem.isEmpty() ? healthMonitor.fresh() : healthMonitor.latest();
                    return new Response.Nodes(request.sequence(), memberAdmin.withProgress(health.rows()), problem);
                },
                THREADS);
    }

    @Override
    public CompletionStage<Response.Comparison> compare(Request.CompareStates request) {
        return consistencyChecks.check(request.sequence());
    }

    @Override
    public Set<String> differingNodes() {
        return consistencyChecks.differing();
    }

    @Override
    public List<NodeStatus> nodes() {
        return healthMonitor.latest().figures();
    }

    @Override
    public int spareNodes() {
        return healthMonitor.latest().spare();
    }

    @Override
    public CompletionStage<Void> refresh() {
        return healthMonitor.refresh();
    }

    @Override
    public List<Response.Node> states() {
        return memberAdmin.withProgress(healthMonitor.latest().rows());
    }

    @Override
    public Optional<String> notReadyReason() {
        return healthMonitor.latest().unready();
    }

    @Override
    public Optional<LocalNodeStats> localStats() {
        return Optional.of(healthMonitor.figures());
    }
}
