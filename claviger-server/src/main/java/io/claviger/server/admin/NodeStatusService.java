package io.claviger.server.admin;

import io.claviger.engine.Event;
import io.claviger.server.FrontAddress;
import io.claviger.server.access.Caller;
import io.claviger.server.admin.PrometheusExporter.EngineCounts;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.gate.Operation;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.wire.HistoryEvent;
import io.claviger.wire.RecordLimit;
import io.claviger.wire.ResourceShortage;
import io.claviger.wire.Response;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Reports the status, the health and the metrics of this server and its cluster. Thread-safe; never blocks. */
public final class NodeStatusService {
    private static final int MAX_STARTS = 20;

    private final AuthorizationGate gate;
    private final CommandSequencer sequencer;
    private final ServerStatus server;
    private final SessionLabelFormat labelFormat;
    private final RecordScanScheduler scans;
    private final JobMetricsCache jobMetrics = new JobMetricsCache(Duration.ofSeconds(1));
    private volatile @Nullable PrometheusExporter metrics;

    NodeStatusService(
            AuthorizationGate gate, ServerStatus server, SessionLabelFormat labelFormat, RecordScanScheduler scans) {
        this.gate = gate;
        this.sequencer = gate.sequencer();
        this.server = server;
        this.labelFormat = labelFormat;
        this.scans = scans;
    }

    /**
     * Returns the status of the server itself, and of the nodes of its cluster.
     *
     * @param ratesAfter only rates after this time, in milliseconds since 1970
     * @param executor describes the server
     */
    public CompletionStage<Views.Server> server(Caller caller, long ratesAfter, Executor executor) {
        RequestDeniedException.throwUnlessAllowed(gate, caller, Operation.SEE_STATUS, "read the status of the server");
        if (server.cluster().nodes().isEmpty()) {
            return CompletableFuture.completedFuture(server(ratesAfter));
        }
        // The query fails if this node has lost its quorum, and does not know it yet.
        return shortages()
                .thenCombineAsync(server.cluster().refresh(), (full, refreshed) -> server(ratesAfter), executor);
    }

    /** Returns the nodes of the cluster with their states, as {@code claviger cluster status} shows them to the caller. */
    public List<Response.Node> nodeStates(Caller caller) {
        return caller.maySeeStatus() ? server.cluster().states() : List.of();
    }

    private Views.Server server(long ratesAfter) {
        List<ClusterControl.NodeStatus> nodes = server.cluster().nodes();
        long newest =
                nodes.stream().mapToLong(ClusterControl.NodeStatus::entry).max().orElse(0);
        Runtime runtime = Runtime.getRuntime();
        return new Views.Server(
                System.currentTimeMillis(),
                server.version(),
                server.durability(),
                (System.nanoTime() - server.startedNanos()) / 1e9,
                server.fronts().stream()
                        .map(front -> new Views.Port(
                                front.name().toLowerCase(Locale.ROOT),
                                FrontAddress.text(front.address()),
                                front.connections()))
                        .toList(),
                runtime.totalMemory() - runtime.freeMemory(),
                runtime.maxMemory(),
                nodes.stream()
                        .map(node -> Views.Node.of(node, newest, server.cluster()))
                        .toList(),
                server.cluster().spareNodes(),
                Views.EventView.all(
                        labelFormat, server.history().newest("", NodeStatusService::isAboutServers, 0, MAX_STARTS)),
                server.history().metrics().rates().after(ratesAfter));
    }

    private static boolean isAboutServers(HistoryEvent event) {
        return event.kind() == HistoryEvent.Kind.STARTED || event.kind() == HistoryEvent.Kind.ELECTED;
    }

    /**
     * Returns the metrics as text for Prometheus.
     *
     * @param executor writes the text
     */
    public CompletionStage<String> metrics(Caller caller, String contentType, Executor executor) {
        RequestDeniedException.throwUnlessAllowed(gate, caller, Operation.SEE_STATUS, "read the metrics");
        CompletionStage<?> jobs =
                jobMetrics.refresh(() -> scans.runWithoutSlot(JobMetricsCache.JobStats::read, JobMetricsCache.MAX_AGE));
        return sequencer
                .query(EngineCounts::of)
                .thenCombineAsync(shortages(), (state, full) -> prometheus().update(state, full), executor)
                .thenCombine(sequencer.query(server::nearLimits), PrometheusExporter::update)
                .thenCombineAsync(jobs, (page, scanned) -> page.text(jobMetrics.get(), contentType), executor);
    }

    /** Returns the metrics of this node alone. Needs no leader. */
    public String nodeMetrics(Caller caller, Map<String, Instant> certificateExpiry) {
        RequestDeniedException.throwUnlessAllowed(gate, caller, Operation.SEE_STATUS, "read the metrics");
        return server.cluster().nodeMetrics(certificateExpiry);
    }

    /** Returns why this node is not ready; empty if it is. Needs no leader. */
    public Optional<String> nodeNotReadyReason() {
        return server.cluster().notReadyReason();
    }

    /** Returns whether the disk of this node is full. Needs no leader. */
    public boolean isNodeDiskFull() {
        return server.cluster().localStats().map(node -> node.diskFull()).orElseGet(server.diskFull()::getAsBoolean);
    }

    private synchronized PrometheusExporter prometheus() {
        PrometheusExporter exporter = metrics;
        if (exporter == null) {
            exporter = new PrometheusExporter(server);
            metrics = exporter;
        }
        return exporter;
    }

    /** Returns the resources that are full. Writes nothing, so it completes while the disk is full or slow. */
    public CompletionStage<List<ResourceShortage>> shortages() {
        return sequencer.query(server::shortages);
    }

    /** Returns the warnings of limits of records. Those of other identities need the role to see the server. */
    public CompletionStage<Views.RecordWarnings> recordWarnings(Caller caller) {
        return sequencer
                .query(server::nearLimits)
                .thenApply(near -> new Views.RecordWarnings(
                        System.currentTimeMillis(),
                        near.stream()
                                .filter(limit -> limit.identity().isEmpty()
                                        || limit.identity().equals(caller.name())
                                        || caller.maySeeServer())
                                .map(RecordLimit::warning)
                                .toList()));
    }

    /** Completes if the server can confirm a change now. */
    public CompletionStage<Event.Reply> confirmChange() {
        return gate.confirmChange();
    }
}
