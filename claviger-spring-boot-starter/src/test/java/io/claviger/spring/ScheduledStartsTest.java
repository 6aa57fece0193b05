package io.claviger.spring;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.IndeterminateException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.engine.Command;
import io.claviger.local.LocalBackend;
import io.claviger.local.LocalLockSpace;
import io.claviger.once.JobRun;
import io.claviger.once.JobRuns;
import io.claviger.once.JobStatus;
import io.claviger.once.Occurrence;
import io.claviger.once.Once;
import io.claviger.spi.KeyValueBackend;
import io.claviger.spi.LockBackend;
import io.claviger.spi.PutRequest;
import io.claviger.spring.internal.scheduling.StandByRegistry;
import io.claviger.test.VirtualTime;
import io.claviger.testkit.internal.ThreadProgress;
import java.lang.reflect.Proxy;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import reactor.core.publisher.Mono;

/** Tests scheduled jobs in an outage, and what the check knows about them, with virtual time. */
class ScheduledStartsTest {
    private static final Instant THREE = Instant.parse("2026-01-02T03:00:00Z");
    private static final String NIGHTLY = "0 0 3 * * *";

    private final VirtualTime time = new VirtualTime();
    private final LocalLockSpace space = new LocalLockSpace(time, 0, 0);
    private final JobRuns runs = JobRuns.of(LockClient.over(new LocalBackend(space, Runnable::run, () -> {})));
    private volatile Optional<RuntimeException> outage = Optional.empty();
    private volatile boolean outageAfterAttempt;
    private final AnnotationConfigApplicationContext context = LockedBeans.start(
            LockClient.over(failing(LockBackend.class, new LocalBackend(space, Runnable::run, () -> {}))),
            Jobs.class,
            Beans.class);
    private final Beans beans = context.getBean(Beans.class);
    private final ManualScheduler scheduler = context.getBean(ManualScheduler.class);

    @EnableScheduling
    static class Beans {
        final AtomicInteger calls = new AtomicInteger();
        volatile Runnable work = () -> {};
        volatile Instant now = THREE.minusSeconds(600);

        @Bean
        Clock clock() {
            return ((InstantSource) () -> now).withZone(ZoneOffset.UTC);
        }

        @Bean
        ManualScheduler taskScheduler() {
            return new ManualScheduler();
        }
    }

    static class Jobs {
        private final Beans beans;

        Jobs(Beans beans) {
            this.beans = beans;
        }

        @Scheduled(cron = NIGHTLY, zone = "UTC")
        @Locked(value = "nightly", oncePer = "schedule", attempts = 1)
        public void nightly() {
            beans.calls.incrementAndGet();
            beans.work.run();
        }

        @Scheduled(cron = NIGHTLY, zone = "UTC")
        @Locked(value = "reactive", oncePer = "schedule", attempts = 1)
        public Mono<Void> reactive() {
            return Mono.fromRunnable(beans.calls::incrementAndGet);
        }

        @Scheduled(cron = "0 */5 * * * *", zone = "UTC")
        @Locked(value = "skipping", oncePer = "schedule", skip = true)
        public void skipping() {
            beans.calls.incrementAndGet();
        }

        @Scheduled(cron = NIGHTLY, zone = "UTC")
        @Locked(value = "limited", oncePer = "schedule", maxWait = "10m", tolerance = "1h")
        public void limited() {}

        @Scheduled(cron = NIGHTLY, zone = "UTC")
        @Locked(value = "{'patient'}", oncePer = "schedule", maxWait = "1m")
        public void patient() {
            beans.calls.incrementAndGet();
        }

        @Scheduled(cron = "-")
        @Locked(value = "disabled", oncePer = "day")
        public void disabled() {}
    }

    /** Returns a backend whose requests fail during the outage. */
    private <T> T failing(Class<T> type, T real) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    if (method.getReturnType() == CompletableFuture.class && outage.isPresent()) {
                        return CompletableFuture.failedFuture(outage.get());
                    }
                    Object result = method.invoke(real, arguments);
                    if (outageAfterAttempt
                            && arguments != null
                            && arguments[0] instanceof PutRequest put
                            && put.key().endsWith("Z")) {
                        outageAfterAttempt = false;
                        outage = Optional.of(new UnavailableException("refused"));
                        return CompletableFuture.failedFuture(new IndeterminateException("no response"));
                    }
                    return result instanceof KeyValueBackend records ? failing(KeyValueBackend.class, records) : result;
                }));
    }

    @AfterEach
    void close() {
        context.close();
    }

    private void start(String method) {
        beans.now = THREE;
        scheduler.run(method);
    }

    private void pass(Duration length) {
        beans.now = beans.now.plus(length);
        time.advance(length);
        scheduler.drain();
    }

    private void endOutage() {
        outage = Optional.empty();
        await().pollInterval(Duration.ofMillis(100)).until(() -> {
            pass(Duration.ofSeconds(10));
            return beans.calls.get() > 0 || !scheduler.errors.isEmpty();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"nightly", "reactive", "skipping", "patient"})
    void O21_aScheduledStartOutlastsAnOutage_withoutAThread(String method) {
        outage = Optional.of(new UnavailableException("refused"));
        start(method);
        pass(Duration.ofMinutes(2));
        assertThat(beans.calls).hasValue(0);
        endOutage();
        assertThat(scheduler.errors).isEmpty();
        assertThat(runs.last(method, 9)).extracting(JobRun::key).containsExactly("2026-01-02T03:00Z");
    }

    @ParameterizedTest
    @ValueSource(strings = {"nightly", "reactive"})
    void O3_anAttemptWhoseRecordGotNoResponseDoesNotCount(String method) {
        outageAfterAttempt = true;
        start(method);
        assertThat(runs.last(method, 9)).hasSize(1);
        assertThat(beans.calls).hasValue(0);
        endOutage();
        assertThat(scheduler.errors).isEmpty();
        assertThat(runs.last(method, 9)).extracting(JobRun::attempts).containsExactly(1);
    }

    @Test
    void O21_aStartGivesUpAtItsNextTime_orAfterAnHour() {
        outage = Optional.of(new UnavailableException("refused"));
        start("nightly");
        start("skipping");
        pass(Duration.ofMinutes(5));
        assertThat(scheduler.errors).hasSize(1);
        pass(Duration.ofMinutes(54));
        assertThat(scheduler.errors).hasSize(1);
        pass(Duration.ofMinutes(1));
        assertThat(scheduler.errors).hasSize(2).allMatch(UnavailableException.class::isInstance);
    }

    @Test
    void O21_aRefusalFailsAtOnce_butALimitedWaitOutlastsAnOutage() {
        outage = Optional.of(new RejectedException("wrong password"));
        start("nightly");
        outage = Optional.of(new UnavailableException("refused"));
        start("limited");
        pass(Duration.ofMinutes(30));
        assertThat(scheduler.errors).singleElement().isInstanceOf(RejectedException.class);
    }

    @Test
    void O28_aSuccessIsRecordedAfterALongOutage_whichBlocksTheSchedulerForAMinute() {
        CompletableFuture<Thread> worker = new CompletableFuture<>();
        beans.work = () -> {
            outage = Optional.of(new UnavailableException("refused"));
            worker.complete(Thread.currentThread());
        };
        beans.now = THREE;
        scheduler.start("nightly");
        new ThreadProgress(worker.join()).awaitStandstill(Duration.ofSeconds(60));
        pass(Duration.ofSeconds(61));
        time.advance(Duration.ofMinutes(50));
        outage = Optional.empty();
        time.advance(Duration.ofSeconds(1));
        assertThat(scheduler.errors).isEmpty();
        assertThat(runs.last("nightly", 9)).extracting(JobRun::state).containsExactly(JobRun.State.SUCCEEDED);
    }

    @Test
    void O28_aShutdownEndsTheTriesWithTheLease_andTheSchedulerLearnsOfIt() {
        CompletableFuture<Thread> worker = new CompletableFuture<>();
        beans.work = () -> {
            outage = Optional.of(new UnavailableException("refused"));
            worker.complete(Thread.currentThread());
        };
        beans.now = THREE;
        scheduler.start("nightly");
        new ThreadProgress(worker.join()).awaitStandstill(Duration.ofSeconds(60));
        space.submit(new Command.Revoke("nightly", Optional.empty(), Command.Urgency.NOW));
        context.addApplicationListener(event -> {
            if (event instanceof ContextClosedEvent) {
                time.advance(Duration.ofSeconds(1));
                await().until(() -> !scheduler.errors.isEmpty());
            }
        });
        context.close();
        assertThat(scheduler.errors).singleElement().isInstanceOf(UnavailableException.class);
    }

    @Test
    void O17_aShutdownEndsTheWaitForAnOutage() {
        outage = Optional.of(new UnavailableException("refused"));
        start("nightly");
        context.getBean(StandByRegistry.class).stop();
        outage = Optional.empty();
        pass(Duration.ofMinutes(1));
        assertThat(runs.last("", 9)).isEmpty();
    }

    @Test
    void O19_aMethodWhoseSchedulerNeverFiresIsOverdue_afterItsTolerance() {
        assertThat(runs.check(beans.now)).hasSize(4).allMatch(JobStatus::isHealthy);
        List<JobStatus> later = runs.check(THREE.plusSeconds(600));
        assertThat(later.stream().filter(JobStatus::needsAttention).map(JobStatus::name))
                .containsExactly("nightly", "reactive", "skipping");
        assertThat(runs.check(THREE.plusSeconds(3_600))).noneMatch(JobStatus::isHealthy);
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void O20_aDirectCallOfAScheduledMethodSaysWhyItDoesNothing(CapturedOutput log) {
        start("nightly");
        start("nightly");
        assertThat(log.getAll()).doesNotContain("does nothing");
        context.getBean(Jobs.class).nightly();
        assertThat(log.getAll()).contains("does nothing: the job 'nightly' has succeeded for 2026-01-02 03:00 UTC");
    }

    @Test
    void O11_springsParserReadsTheScheduleOfARunThatWasMadeUp() throws InterruptedException {
        Instant start = Instant.parse("2025-01-31T03:00:00Z");
        Instant next = Instant.parse("2025-02-28T03:00:00Z");
        Occurrence january =
                new Occurrence("2025-01-31T03:00Z", "0 3 l * *", "UTC", start, next, next, Duration.ofDays(9));
        LockClient client = context.getBean(LockClient.class);
        Once.recurring(client, "monthly", clock -> january)
                .withClock(Clock.fixed(start, ZoneOffset.UTC))
                .run(attempt -> {});
        client.once("monthly", "2025-02-28T03:00Z").run(attempt -> {});
        assertThat(runs.check("monthly", THREE).flatMap(JobStatus::overdueSince))
                .contains(Instant.parse("2025-03-31T03:00:00Z"));
    }

    @Test
    void O21_anOutageDoesNotUseUpMaxWait() {
        Lease holder =
                context.getBean(LockClient.class).lock("patient").tryAcquire().orElseThrow();
        outage = Optional.of(new UnavailableException("refused"));
        start("patient");
        pass(Duration.ofMinutes(5));
        outage = Optional.empty();
        pass(Duration.ofSeconds(30));
        assertThat(scheduler.errors).isEmpty();
        holder.release();
        endOutage();
        assertThat(beans.calls).hasValue(1);
    }
}
