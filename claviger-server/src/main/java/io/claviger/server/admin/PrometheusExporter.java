package io.claviger.server.admin;

import io.claviger.engine.LockMachine;
import io.claviger.metrics.JobGaugeSelector;
import io.claviger.metrics.JobMetric;
import io.claviger.server.metrics.PrometheusLockMeters;
import io.claviger.server.net.Front;
import io.claviger.wire.RecordLimit;
import io.claviger.wire.ResourceShortage;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.registry.Collector;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.ToDoubleFunction;

/**
 * Exports the metrics of a server as text for Prometheus. It names the periodic jobs that {@link JobGaugeSelector}
 * selects and no other locks, so its length is limited. Thread-safe.
 */
public final class PrometheusExporter {
    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final ClusterControl cluster;
    private final MultiGauge differing;
    private volatile EngineCounts state = new EngineCounts(0, 0, 0, 0, 0);
    private volatile List<ResourceShortage> full = List.of();
    private volatile List<RecordLimit> nearLimits = List.of();
    private volatile Optional<JobMetricsCache.JobStats> jobs = Optional.empty();

    /** The gauges of the engine at one moment. */
    public record EngineCounts(int locks, int holders, int waiters, int sessions, int records) {
        /** Reads the state of an engine. */
        public static EngineCounts of(LockMachine machine) {
            return new EngineCounts(
                    machine.lockCount(),
                    machine.claimCount() - machine.waiterCount(),
                    machine.waiterCount(),
                    machine.sessionCount(),
                    machine.recordCount());
        }
    }

    /** Creates the exporter of a server. Loads the libraries for it, which takes some time. */
    public PrometheusExporter(ServerStatus server) {
        PrometheusLockMeters.register(server.history().metrics(), registry);
        gauge("claviger.locks", "Locks in use", EngineCounts::locks);
        gauge("claviger.lock.holders", "Grants that are held", EngineCounts::holders);
        gauge("claviger.lock.waiters", "Requests that wait for a lock", EngineCounts::waiters);
        gauge("claviger.sessions", "Sessions of clients", EngineCounts::sessions);
        gauge("claviger.records", "Records of the key-value store", EngineCounts::records);
        for (ResourceShortage resource : ResourceShortage.values()) {
            Gauge.builder("claviger.full", this, exporter -> exporter.full.contains(resource) ? 1 : 0)
                    .description("1 while new requests are refused because the resource is full")
                    .tag("resource", resource.word())
                    .register(registry);
        }
        for (RecordLimit.Kind kind : RecordLimit.Kind.values()) {
            Gauge.builder("claviger.records.nearly.full", this, exporter -> exporter.isNear(kind) ? 1 : 0)
                    .description("1 while the records use " + RecordLimit.WARNING_PERCENT + " % of the limit or more")
                    .tag("limit", kind.word())
                    .register(registry);
        }
        for (JobMetric metric : JobMetric.values()) {
            registry.getPrometheusRegistry().register((Collector) () -> snapshot(metric));
        }
        for (JobMetric.OmittedJobsMetric total : JobMetric.OmittedJobsMetric.values()) {
            scanned(total.meter(), total.description(), found -> total.of(found.jobs()));
        }
        scanned(
                "claviger.lock.standbys",
                "Waiters that stand by for a periodic job or a leader, and are not blocked",
                found -> Math.min(found.standBys(), state.waiters()));
        cluster = server.cluster();
        differing = MultiGauge.builder("claviger.cluster.state.differs")
                .description("1 if the state of the node differs from that of the majority")
                .register(registry);
        Gauge.builder("claviger.cluster.nodes", cluster, nodes -> count(nodes, true))
                .description("Nodes of the cluster that answer the leader; 0 without a cluster")
                .register(registry);
        Gauge.builder("claviger.cluster.nodes.failed", cluster, nodes -> count(nodes, false))
                .description("Nodes of the cluster that do not answer the leader")
                .register(registry);
        Gauge.builder("claviger.cluster.nodes.unhealthy", cluster, nodes -> (double) nodes.nodes().stream()
                        .filter(node -> !node.row().healthy())
                        .count())
                .description("Nodes that do not confirm changes, or do not serve clients")
                .register(registry);
        Gauge.builder("claviger.cluster.nodes.spare", cluster, ClusterControl::spareNodes)
                .description("Healthy nodes that may stop; negative if they are no majority")
                .register(registry);
        for (Front front : server.fronts()) {
            Gauge.builder("claviger.connections", front, Front::connections)
                    .description("Open connections")
                    .tag("front", front.name().toLowerCase(Locale.ROOT))
                    .register(registry);
        }
        Gauge.builder("claviger.info", () -> 1)
                .description("The version of this server, and whether its state survives a crash")
                .tag("version", server.version())
                .tag("durability", server.durability())
                .register(registry);
        new JvmMemoryMetrics().bindTo(registry);
        // It observes the garbage collector for as long as the server runs.
        @SuppressWarnings("resource")
        JvmGcMetrics collector = new JvmGcMetrics();
        collector.bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        new FileDescriptorMetrics().bindTo(registry);
        new UptimeMetrics().bindTo(registry);
    }

    PrometheusExporter update(EngineCounts now, List<ResourceShortage> fullNow) {
        full = fullNow;
        state = now;
        return this;
    }

    PrometheusExporter update(List<RecordLimit> nearNow) {
        nearLimits = nearNow;
        return this;
    }

    private boolean isNear(RecordLimit.Kind kind) {
        return nearLimits.stream().anyMatch(limit -> limit.kind() == kind);
    }

    /** Returns the page in the format with this content type. The jobs are empty if their state is unknown. */
    synchronized String text(Optional<JobMetricsCache.JobStats> jobsNow, String contentType) {
        jobs = jobsNow;
        listNodes();
        return registry.scrape(contentType);
    }

    private GaugeSnapshot snapshot(JobMetric metric) {
        GaugeSnapshot.Builder gauge =
                GaugeSnapshot.builder().name(metric.meter().replace('.', '_')).help(metric.description());
        for (JobGaugeSelector.JobGaugeValues job :
                jobs.map(found -> found.jobs().rows()).orElse(List.of())) {
            gauge.dataPoint(GaugeSnapshot.GaugeDataPointSnapshot.builder()
                    .labels(Labels.of(JobMetric.LABEL, job.name()))
                    .value(job.value(metric))
                    .build());
        }
        return gauge.build();
    }

    /** Gives each member a series. Without a cluster, there is one series with an empty name. */
    private void listNodes() {
        List<String> names = cluster.nodes().stream()
                .map(ClusterControl.NodeStatus::name)
                .distinct()
                .toList();
        List<MultiGauge.Row<?>> rows = new ArrayList<>();
        for (String name : names.isEmpty() ? List.of("") : names) {
            rows.add(MultiGauge.Row.of(
                    Tags.of("node", name),
                    cluster,
                    nodes -> nodes.differingNodes().contains(name) ? 1 : 0));
        }
        differing.register(rows);
    }

    private static long count(ClusterControl cluster, boolean responsive) {
        return cluster.nodes().stream()
                .filter(node -> node.responsive() == responsive)
                .count();
    }

    private void scanned(String name, String description, ToDoubleFunction<JobMetricsCache.JobStats> value) {
        Gauge.builder(
                        name,
                        this,
                        exporter -> exporter.jobs.map(value::applyAsDouble).orElse(Double.NaN))
                .description(description)
                .register(registry);
    }

    private void gauge(String name, String description, ToDoubleFunction<EngineCounts> value) {
        Gauge.builder(name, this, exporter -> value.applyAsDouble(exporter.state))
                .description(description)
                .register(registry);
    }
}
