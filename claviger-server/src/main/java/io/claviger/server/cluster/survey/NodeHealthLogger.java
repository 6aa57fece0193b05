package io.claviger.server.cluster.survey;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs when a node stops being healthy, and when it recovers. Confined to one thread. */
final class NodeHealthLogger {
    /** A shorter fault is a part of each start and election. */
    private static final long MIN_FAULT_NANOS = 3_000_000_000L;

    private static final long REPEAT_INTERVAL_NANOS = 60_000_000_000L;
    private static final Logger log = LoggerFactory.getLogger(NodeHealthLogger.class);

    private final Map<String, Long> dueNanos = new HashMap<>();
    private final Set<String> reported = new HashSet<>();

    /** The leader reports on all members, and a follower on itself. {@link NoLeaderAdvice} explains a missing leader. */
    void observe(ClusterHealth health, long nowNanos) {
        if (health.state(health.self()) != NodeState.WITH_LEADER || health.isBootstrapping()) {
            dueNanos.clear();
            return;
        }
        for (ObservedNode node : health.own().leads() ? health.nodes() : List.of(health.self())) {
            String name = node.name();
            if (health.isHealthy(node)) {
                dueNanos.remove(name);
                if (reported.remove(name)) {
                    log.info("Node {} is healthy again", name);
                }
            } else if (nowNanos - dueNanos.computeIfAbsent(name, first -> nowNanos + MIN_FAULT_NANOS) >= 0) {
                dueNanos.put(name, nowNanos + REPEAT_INTERVAL_NANOS);
                reported.add(name);
                log.warn("Node {} is not healthy: {}", name, health.text(node));
            }
        }
    }
}
