package io.claviger.server.metrics;

import io.claviger.engine.EndedGrant;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import java.util.Locale;
import java.util.concurrent.atomic.LongAdder;

/** Registers the counters and histograms of {@link LockMetrics} for Prometheus. */
public final class PrometheusLockMeters {
    private final PrometheusMeterRegistry registry;

    private PrometheusLockMeters(PrometheusMeterRegistry registry) {
        this.registry = registry;
    }

    /** Adds the meters to a registry, which reads their current values at each scrape. */
    public static void register(LockMetrics metrics, PrometheusMeterRegistry registry) {
        PrometheusLockMeters meters = new PrometheusLockMeters(registry);
        meters.histogram("claviger.lock.wait.seconds", "How long requests waited for their locks", metrics.waits);
        meters.histogram("claviger.lock.hold.seconds", "How long locks were held", metrics.holds);
        meters.histogram(
                "claviger.confirm.seconds",
                "How long changes took until they were on disk and confirmed",
                metrics.confirmations);
        meters.counter("claviger.handoffs", "Grants to clients that had waited", metrics.handOffs);
        meters.counter(
                "claviger.sessions.expired",
                "Sessions that expired because their client sent no heartbeat",
                metrics.expiredSessions);
        meters.counter("claviger.passwords.wrong", "Clients with a wrong password", metrics.wrongPasswords);
        metrics.ends.forEach(meters::endedGrants);
    }

    private void endedGrants(EndedGrant.Cause cause, LongAdder count) {
        FunctionCounter.builder("claviger.grants.ended", count, LongAdder::sum)
                .description("Grants that ended, by the reason")
                .tag("cause", cause.name().toLowerCase(Locale.ROOT))
                .register(registry);
    }

    private void counter(String name, String description, LongAdder count) {
        FunctionCounter.builder(name, count, LongAdder::sum)
                .description(description)
                .register(registry);
    }

    private void histogram(String name, String description, TimeHistogram times) {
        String prometheusName = name.replace('.', '_');
        registry.getPrometheusRegistry()
                .register(() -> HistogramSnapshot.builder()
                        .name(prometheusName)
                        .help(description)
                        .dataPoint(HistogramDataPointSnapshot.builder()
                                .classicHistogramBuckets(buckets(times.counts()))
                                .sum(times.sumSeconds())
                                .build())
                        .build());
    }

    private static ClassicHistogramBuckets buckets(long[] counts) {
        ClassicHistogramBuckets.Builder buckets = ClassicHistogramBuckets.builder();
        long count = 0;
        for (int i = 0; i < counts.length; i++) {
            count += counts[i];
            if (TimeHistogram.isRound(i)) {
                buckets.bucket(TimeHistogram.boundSeconds(i), count);
                count = 0;
            }
        }
        return buckets.build();
    }
}
