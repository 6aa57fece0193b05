package io.claviger.micrometer;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.once.JobRuns;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class JobMetricsE2eTest {
    private final MeterRegistry meters = new SimpleMeterRegistry();

    private List<Double> values(String meter) {
        return meters.find(meter).gauges().stream().map(Gauge::value).toList();
    }

    @Test
    @Timeout(60)
    void O14_theGaugesFollowAJob_andAreUnknownWithoutTheBackend() throws InterruptedException {
        LockClient client = LockClient.connect("local:" + UUID.randomUUID());
        try (JobMetrics metrics = new JobMetrics(client, Duration.ofMillis(20))) {
            metrics.bindTo(meters);
            client.onceAt("backup", Instant.EPOCH, Instant.ofEpochSecond(60)).run(attempt -> {});
            await().until(() -> values("claviger.job.overdue"), List.of(1.0)::equals);
            assertThat(meters.get("claviger.job.overdue").gauge().getId().getTag("name"))
                    .isEqualTo("backup");
            client.onceAt("backup", Instant.now(), Instant.now().plusSeconds(9_000))
                    .run(attempt -> {});
            await().until(() -> values("claviger.job.overdue"), List.of(0.0)::equals);
            JobRuns.of(client).forgetAll("backup");
            await().until(() -> values("claviger.job.overdue"), List::isEmpty);
            await().until(() -> values("claviger.jobs.omitted"), List.of(0.0)::equals);
            client.close();
            await().until(() -> values("claviger.jobs.omitted"), List.of(Double.NaN)::equals);
        }
    }
}
