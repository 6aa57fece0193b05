package io.claviger.server.cluster.survey;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs when a node stops being healthy, and when it recovers. Confined to one thread. */
final class HealthLog {
    /** A shorter fault is a part of each start and election. */
    private static final long LASTING_NANOS = 3_000_000_000L;

    private static final long REPEAT_NANOS = 60_000_000_000L;
    private static final Logger log = LoggerFactory.getLogger(HealthLog.class);

    private final Map<String, Long> dueNanos = new HashMap<>();
    private final Set<String> reported = new HashSet<>();

    /** The leader reports on all members, and a follower on itself. {@link NextStep} explains a missing leader. */
    void observe(Census census, long nowNanos) {
        if (census.state(census.self()) != NodeState.WITH_LEADER || census.isFounding()) {
            dueNanos.clear();
            return;
        }
        for (Seen node : census.own().leads() ? census.nodes() : List.of(census.self())) {
            String name = node.name();
            if (census.isHealthy(node)) {
                dueNanos.remove(name);
                if (reported.remove(name)) {
                    log.info("Node {} is healthy again", name);
                }
            } else if (nowNanos - dueNanos.computeIfAbsent(name, first -> nowNanos + LASTING_NANOS) >= 0) {
                dueNanos.put(name, nowNanos + REPEAT_NANOS);
                reported.add(name);
                log.warn("Node {} is not healthy: {}", name, census.text(node));
            }
        }
    }
}
