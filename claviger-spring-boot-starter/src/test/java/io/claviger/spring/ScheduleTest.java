package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.LockClient;
import io.claviger.local.LocalBackend;
import io.claviger.local.LocalLockSpace;
import io.claviger.once.JobRun;
import io.claviger.once.JobRuns;
import io.claviger.once.Occurrence;
import io.claviger.test.TestLocks;
import io.claviger.test.VirtualTime;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import reactor.core.publisher.Mono;

/** Tests the keys of scheduled methods and their time limits, with a clock that the test sets. */
class ScheduleTest {
    @RegisterExtension
    final TestLocks locks = new TestLocks();

    private final LockClient client = locks.client();
    private final AnnotationConfigApplicationContext context = LockedBeans.start(client, Jobs.class, Beans.class);
    private final Jobs jobs = context.getBean(Jobs.class);
    private final Beans beans = context.getBean(Beans.class);

    static class Beans {
        volatile Instant now = Instant.parse("2026-01-01T00:00:00Z");

        @Bean
        Clock clock() {
            return ((java.time.InstantSource) () -> now).withZone(ZoneOffset.UTC);
        }

        @Bean
        ThreadPoolTaskScheduler taskScheduler() {
            ThreadPoolTaskScheduler scheduler = new ThreadPoolTaskScheduler();
            scheduler.setClock(Clock.system(ZoneId.of("Asia/Tokyo")));
            return scheduler;
        }
    }

    static class Jobs {
        @Scheduled(cron = "0 0 0 * * MON-FRI", zone = "UTC")
        @Locked(value = "weekdays", oncePer = "day")
        public void weekdays() {}

        @Scheduled(cron = "#{'0 30 2' + ' * * ?'}", zone = "Europe/Berlin")
        @Locked(value = "nightly", oncePer = "schedule")
        public void nightly() {}

        @Scheduled(cron = "0 0 9 L * *")
        @Scheduled(cron = "@monthly")
        @Scheduled(cron = "-")
        @Locked(value = "twice", oncePer = "schedule")
        public void twice() {}

        @Scheduled(cron = "*/4 * * * * *")
        @Locked(value = "often", oncePer = "schedule")
        public Mono<String> often() {
            return Mono.just("done");
        }

        @Scheduled(cron = "0 0 9 1W * *", zone = "UTC")
        @Locked(value = "firstWorkingDay", oncePer = "schedule")
        public void firstWorkingDay() {}

        @Locked(value = "impatient", oncePer = "day", maxWait = "0s")
        public String impatient(String result) {
            return result;
        }

        @Locked(value = "report/{#id}", oncePer = "day")
        public void report(int id) {}

        @Locked(value = "job", once = "v1", atMost = "4m")
        public void blocking(Runnable work) {
            work.run();
        }

        @Locked(value = "job", once = "future", atMost = "4m")
        public CompletableFuture<String> future(CompletableFuture<String> work) {
            return work;
        }

        @Locked(value = "job", once = "reactive", atMost = "4m")
        public Mono<Void> reactive(Runnable work) {
            return Mono.fromRunnable(work);
        }
    }

    @AfterEach
    void close() {
        context.close();
    }

    /** Calls a job at each time, and returns the keys of its runs. */
    private List<String> keys(String name, Runnable job, String... times) {
        for (String time : times) {
            beans.now = Instant.parse(time);
            job.run();
        }
        return JobRuns.of(client).last(name, 9).stream()
                .map(JobRun::key)
                .sorted()
                .toList();
    }

    @Test
    void O5_aCallJustBeforeMidnightHasTheNewDay_andNoRunIsDueAtTheWeekend() {
        assertThat(keys(
                        "weekdays",
                        jobs::weekdays,
                        "2026-03-26T00:00:00Z",
                        "2026-03-26T23:59:59.7Z",
                        "2026-03-27T23:59:59.7Z"))
                .containsExactly("2026-03-26", "2026-03-27");
        assertThat(JobRuns.of(client)
                        .check("weekdays", beans.now)
                        .orElseThrow()
                        .occurrence()
                        .map(Occurrence::due))
                .contains(Instant.parse("2026-03-31T00:00:00Z"));
    }

    @Test
    void O7_earlyLateAndRepeatedCallsShareTheirScheduledTime() {
        assertThat(keys(
                        "nightly",
                        jobs::nightly,
                        "2026-10-25T00:29:59.7Z",
                        "2026-10-25T01:30:00Z",
                        "2026-10-26T01:00:00Z",
                        "2026-10-26T01:30:00Z"))
                .containsExactly("2026-10-25T00:30Z", "2026-10-26T01:30Z");
        assertThat(JobRuns.of(client)
                        .check("nightly", beans.now)
                        .orElseThrow()
                        .occurrence()
                        .map(Occurrence::schedule))
                .contains("30 2 * * *");
    }

    @Test
    void O7_allSchedulesOfAMethodCount_inTheZoneOfTheScheduler() {
        assertThat(keys("twice", jobs::twice, "2026-02-28T00:00:00Z", "2026-02-28T15:00:00Z"))
                .containsExactly("2026-02-28T00:00Z", "2026-02-28T15:00Z");
    }

    @Test
    void O7_withShortGapsACallBelongsToTheNearestTime() {
        assertThat(keys(
                        "often",
                        jobs.often()::block,
                        "2026-01-01T00:00:01.9Z",
                        "2026-01-01T00:00:02.1Z",
                        "2026-01-01T00:00:05Z"))
                .containsExactlyInAnyOrder("2026-01-01T00:00Z", "2026-01-01T00:00:04Z");
    }

    @Test
    void O8_aCallGivesUpShortlyBeforeTheNextScheduledTime() throws InterruptedException {
        // The clock of TestLocks also advances by itself.
        VirtualTime time = new VirtualTime();
        try (LockClient exact =
                        LockClient.over(new LocalBackend(new LocalLockSpace(time, 0, 0), Runnable::run, () -> {}));
                var application = LockedBeans.start(exact, Jobs.class, Beans.class)) {
            exact.lock("often").acquire();
            CompletableFuture<?> waiting =
                    application.getBean(Jobs.class).often().toFuture();
            time.advance(Duration.ofSeconds(2));
            assertThat(waiting).isNotDone();
            time.advance(Duration.ofMillis(1_500));
            assertThatThrownBy(waiting::join)
                    .hasCauseInstanceOf(LockBusyException.class)
                    .hasMessageContaining("next scheduled time");
        }
    }

    @Test
    void O8_aCallThatGivesUpReturnsTheResultIfTheJobHasSucceeded() throws InterruptedException {
        jobs.often().block();
        jobs.impatient("first");
        client.lock("often").acquire();
        client.lock("impatient").acquire();
        CompletableFuture<String> waiting = jobs.often().toFuture();
        locks.advance(Duration.ofSeconds(4));
        assertThat(waiting.join()).isEqualTo("done");
        assertThat(jobs.impatient("second")).isEqualTo("first");
        beans.now = Instant.parse("2026-01-02T12:00:00Z");
        assertThatThrownBy(() -> jobs.impatient("third")).isInstanceOf(LockBusyException.class);
    }

    @Test
    void O11_aFirstWorkingDayAfterAWeekendIsDue() {
        assertThat(keys("firstWorkingDay", jobs::firstWorkingDay, "2025-10-01T09:00:00Z", "2025-11-02T09:00:00Z"))
                .containsExactly("2025-10-01T09:00Z");
        assertThat(JobRuns.of(client)
                        .check("firstWorkingDay", beans.now)
                        .orElseThrow()
                        .occurrence()
                        .map(Occurrence::next))
                .contains(Instant.parse("2025-11-03T09:00:00Z"));
        assertThat(keys("firstWorkingDay", jobs::firstWorkingDay, "2025-11-20T09:00:00Z"))
                .endsWith("2025-11-03T09:00Z");
    }

    @Test
    void O11_aNameWithAnExpressionIsNotWatched() {
        jobs.report(7);
        assertThat(JobRuns.of(client).check(beans.now))
                .extracting(job -> job.name())
                .contains("nightly")
                .doesNotContain("report/7");
        assertThat(JobRuns.of(client).check("report/7", beans.now)).isPresent();
    }

    @Test
    void O10_theLimitInterruptsAMethod() throws InterruptedException {
        assertThatThrownBy(() -> jobs.blocking(() -> {
                    assertThatThrownBy(() -> {
                                locks.advance(Duration.ofMinutes(5));
                                new CountDownLatch(1).await();
                            })
                            .isInstanceOf(InterruptedException.class);
                    assertThat(client.holders("job")).hasSize(1);
                }))
                .hasMessageContaining("time limit of 4m");
        assertFailed("v1");
    }

    @Test
    void O10_theLimitFailsAFuture_whoseLockStaysUntilItsWorkEnds() throws InterruptedException {
        CompletableFuture<String> work = new CompletableFuture<>();
        CompletableFuture<String> result = jobs.future(work);
        locks.advance(Duration.ofMinutes(5));
        assertThatThrownBy(result::join).hasMessageContaining("time limit of 4m");
        assertThat(client.holders("job")).hasSize(1);
        assertThat(work.complete("too late")).isTrue();
        assertFailed("future");
    }

    @Test
    void O10_theLimitFailsAMono_whoseLockStaysUntilItsWorkEnds() throws InterruptedException {
        CompletableFuture<Integer> holders = new CompletableFuture<>();
        Mono<Void> call = jobs.reactive(() -> {
            locks.advance(Duration.ofMinutes(5));
            holders.complete(client.holders("job").size());
        });
        assertThatThrownBy(call::block).hasMessageContaining("time limit of 4m");
        assertThat(holders.join()).isOne();
        assertFailed("reactive");
    }

    private void assertFailed(String key) throws InterruptedException {
        client.lock("job").acquire();
        assertThat(JobRuns.of(client).get("job", key).map(JobRun::state)).contains(JobRun.State.FAILED);
    }
}
