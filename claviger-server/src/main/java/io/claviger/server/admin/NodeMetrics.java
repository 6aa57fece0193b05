package io.claviger.server.admin;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/** The metrics of one process, whatever its role. {@link PrometheusExporter} has those of the leader. */
public final class NodeMetrics {
    private static final double NANOS_PER_SECOND = 1e9;

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

    private NodeMetrics() {}

    /** Returns the page for Prometheus. {@code node} is empty without a cluster. */
    public static String text(
            Optional<ClusterControl.LocalNodeStats> node, boolean isReady, Map<String, Instant> certificateExpiry) {
        NodeMetrics page = new NodeMetrics();
        node.ifPresent(page::add);
        Runtime runtime = Runtime.getRuntime();
        page.gauge("ready", "1 if this node confirms changes and serves clients", isReady ? 1 : 0);
        page.gauge("heap.used.bytes", "The heap in use", (double) (runtime.totalMemory() - runtime.freeMemory()));
        page.gauge("heap.max.bytes", "The limit of the heap", (double) runtime.maxMemory());
        certificateExpiry.forEach((purpose, end) -> page.gauge(
                "certificate.expiry.timestamp.seconds",
                "When the certificate in use expires",
                (double) end.getEpochSecond(),
                "certificate",
                purpose));
        try {
            return page.registry.scrape();
        } finally {
            page.registry.close();
        }
    }

    private void add(ClusterControl.LocalNodeStats node) {
        registry.config().commonTags("node", node.name());
        Map.of("leader", node.leads(), "follower", node.hasLeader() && !node.leads(), "none", !node.hasLeader())
                .forEach((role, has) -> gauge("role", "1 for the role of this node", has ? 1 : 0, "role", role));
        gauge("term", "The term of Raft on this node's disk", (double) node.term());
        gauge("lag.entries", "Confirmed entries that this node has not stored", (double) node.lag());
        gauge(
                "disk.write.seconds",
                "The time of recent writes to the log, or of one that hangs",
                node.diskNanos() / NANOS_PER_SECOND);
        gauge("disk.full", "1 while the disk is full", node.diskFull() ? 1 : 0);
        Counter.builder("claviger.node.elections")
                .description("Elections of a leader that this node has seen")
                .register(registry)
                .increment((double) node.elections());
    }

    private void gauge(String name, String description, double value, String... tags) {
        Gauge.builder("claviger.node." + name, () -> value)
                .description(description)
                .tags(tags)
                .register(registry);
    }
}
