package io.claviger.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class LatestJobsTest {
    @Test
    void O14_aScrapeOutlastsASlowOrFailedScan_andStartsNoSecondOne() {
        LatestJobs jobs = new LatestJobs(Duration.ofMillis(1));
        JobScan.Found found = new JobScan.Found(List.of(), Map.of(), true);
        CompletableFuture<JobScan.Found> slow = new CompletableFuture<>();
        assertThat(jobs.get(() -> slow).join()).isEmpty();
        assertThat(jobs.get(() -> CompletableFuture.completedFuture(found)).join())
                .isEmpty();
        slow.complete(found);
        assertThat(jobs.get(() -> CompletableFuture.failedFuture(new IllegalStateException()))
                        .join())
                .contains(found);
        assertThat(jobs.get(CompletableFuture::new).join()).contains(found);
    }
}
