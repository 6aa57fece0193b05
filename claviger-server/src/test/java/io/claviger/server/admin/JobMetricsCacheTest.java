package io.claviger.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.metrics.JobGaugeSelector;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class JobMetricsCacheTest {
    private final JobMetricsCache jobs = new JobMetricsCache(Duration.ofMillis(1));

    private Optional<JobMetricsCache.JobStats> scrape(CompletableFuture<JobMetricsCache.JobStats> scan) {
        jobs.refresh(() -> scan).join();
        return jobs.get();
    }

    @Test
    void O14_aScrapeOutlastsASlowOrFailedScan_andStartsNoSecondOne() {
        JobMetricsCache.JobStats found = new JobMetricsCache.JobStats(JobGaugeSelector.of(List.of()), 0);
        CompletableFuture<JobMetricsCache.JobStats> slow = new CompletableFuture<>();
        assertThat(scrape(slow)).isEmpty();
        assertThat(scrape(CompletableFuture.completedFuture(found))).isEmpty();
        slow.complete(found);
        assertThat(scrape(CompletableFuture.failedFuture(new RejectedExecutionException())))
                .contains(found);
        assertThat(scrape(new CompletableFuture<>())).contains(found);
    }
}
