package io.claviger.spring;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockListener;
import io.claviger.local.LocalBackend;
import io.claviger.local.LocalLockSpace;
import io.claviger.once.Attempt;
import io.claviger.once.JobRun;
import io.claviger.once.JobRuns;
import io.claviger.spi.AcquireRequest;
import io.claviger.spring.autoconfigure.ProcessLockTracker;
import io.claviger.spring.internal.scheduling.StandByJob;
import io.claviger.spring.internal.scheduling.StandByRegistry;
import io.claviger.test.VirtualTime;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import reactor.core.publisher.Mono;

/** Tests scheduled run-once jobs whose lock another instance holds, with virtual time and Spring's scheduler. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class StandByJobTest {
    private static final String DAY = "2026-01-01";

    private final VirtualTime time = new VirtualTime();
    private final LocalLockSpace space = new LocalLockSpace(time, 0, 0);
    private final LockClient other = connect();
    private final ProcessLockTracker own = new ProcessLockTracker();
    private volatile Runnable atGrant = () -> {};
    private final LockClient client = connect().withListener(own).withListener(new AtGrant());
    private final AnnotationConfigApplicationContext context = LockedBeans.start(client, Jobs.class, Beans.class);
    private final Beans beans = context.getBean(Beans.class);
    private final ManualScheduler scheduler = context.getBean("taskScheduler", ManualScheduler.class);
    private String job;
    private Lease holder;

    private final class AtGrant implements LockListener {
        @Override
        public Use requested(AcquireRequest request) {
            return new Use() {
                @Override
                public void granted(Lease lease) {
                    atGrant.run();
                }
            };
        }
    }

    @EnableScheduling
    @EnableAsync
    static class Beans {
        final List<String> threads = new CopyOnWriteArrayList<>();
        volatile Instant now = Instant.parse(DAY + "T03:00:00Z");
        volatile Runnable work = () -> {};
        volatile Runnable atClockReading = () -> {};

        void work() {
            threads.add(Thread.currentThread().getName());
            work.run();
        }

        @Bean
        Clock clock() {
            InstantSource source = () -> {
                atClockReading.run();
                return now;
            };
            return source.withZone(ZoneOffset.UTC);
        }

        @Bean
        ManualScheduler taskScheduler() {
            return new ManualScheduler();
        }

        @Bean
        ManualScheduler reports() {
            return new ManualScheduler();
        }

        @Bean
        ThreadPoolTaskExecutor taskExecutor() {
            return new ThreadPoolTaskExecutor();
        }
    }

    static class Jobs {
        private final Beans beans;
        private final ObjectProvider<Jobs> proxy;

        Jobs(Beans beans, ObjectProvider<Jobs> proxy) {
            this.beans = beans;
            this.proxy = proxy;
        }

        @Scheduled(cron = "0 0 3 * * *", zone = "UTC")
        @Locked(value = "cron", oncePer = "day", atLeast = "1m")
        public void cron() {
            beans.work();
        }

        @Scheduled(fixedRate = 1_000, zone = "UTC")
        @Scheduled(fixedDelay = 1_000)
        @Locked(value = "several", oncePer = "day")
        public void several() {
            beans.work();
        }

        @Scheduled(fixedDelay = 1_000)
        @Locked(value = "reactive", once = DAY)
        public Mono<Void> reactive() {
            return Mono.fromRunnable(beans::work);
        }

        @Scheduled(cron = "0 0 3 * * *", zone = "UTC", scheduler = "reports")
        @Locked(value = "named", oncePer = "day")
        public void named() {
            beans.work();
        }

        @Async
        @Scheduled(fixedDelay = 1_000)
        @Locked(value = "async", once = DAY)
        public void async() {
            beans.work();
        }

        @Scheduled(cron = "0 0 3 * * *", zone = "UTC")
        @Locked(value = "nightly", oncePer = "schedule")
        public void nightly() {
            beans.work();
        }

        @Scheduled(fixedDelay = 1_000)
        @Locked(value = "impatient", once = DAY, maxWait = "5s")
        public void impatient() {
            beans.work();
        }

        @Scheduled(fixedDelay = 1_000)
        @Locked(value = "skipping", once = DAY, skip = true)
        public void skipping() {
            beans.work();
        }

        @Scheduled(fixedDelay = 1_000)
        public void caller() {
            proxy.getObject().cron();
            beans.threads.add("returned");
        }

        @Scheduled(fixedDelay = 1_000)
        public void overloaded() {
            proxy.getObject().overloaded(DAY);
            beans.threads.add("returned");
        }

        @Locked(value = "cron", once = "{#key}")
        public void overloaded(String key) {
            beans.work();
        }
    }

    private LockClient connect() {
        return LockClient.over(new LocalBackend(space, Runnable::run, () -> {}));
    }

    @BeforeEach
    void holdTheUsualJob() {
        holdElsewhere("cron");
    }

    /** Chooses the job of a test. */
    private void holdElsewhere(String name) {
        if (holder != null) {
            holder.close();
        }
        job = name;
        holder = other.lock(name).tryAcquire().orElseThrow();
    }

    @AfterEach
    void close() {
        other.close();
        context.close();
    }

    private Optional<JobRun> run(String key) {
        return JobRuns.of(other).get(job, key);
    }

    private void beginShutdown() {
        context.getBean(StandByRegistry.class).onApplicationEvent(new ContextClosedEvent(context));
    }

    private CompletableFuture<Void> occupyScheduler() {
        CompletableFuture<Void> begun = new CompletableFuture<>();
        CompletableFuture<Void> end = new CompletableFuture<>();
        scheduler.execute(() -> {
            begun.complete(null);
            end.join();
        });
        begun.join();
        return end;
    }

    private void assertUnused() {
        scheduler.drain();
        assertThat(beans.threads).isEmpty();
        assertThat(scheduler.errors).isEmpty();
        assertThat(run(DAY)).isEmpty();
        await().until(() -> other.lock(job).tryAcquire().isPresent());
    }

    @ParameterizedTest
    @ValueSource(strings = {"cron", "several", "reactive"})
    void O16_aJobStandsByOnceWithoutAThread_andTakesOverInTheScheduler(String method) {
        holdElsewhere(method);
        scheduler.run(method);
        scheduler.run(method);
        assertThat(own.waiting()).hasSize(1);
        assertThat(beans.threads).isEmpty();
        holder.close();
        scheduler.drain();
        assertThat(beans.threads).containsExactly("taskScheduler-1");
        assertThat(run(DAY).map(JobRun::state)).contains(JobRun.State.SUCCEEDED);
        assertThat(scheduler.errors).isEmpty();
    }

    @Test
    void aCancelledTaskDoesNotTakeOver() {
        scheduler.run("cron");
        context.getBean(ScheduledTaskHolder.class).getScheduledTasks().forEach(task -> task.cancel(false));
        holder.close();
        assertUnused();
    }

    @Test
    void O16_aTakeOverKeepsItsKey_andEachKeyHasAStandBy() {
        holdElsewhere("several");
        scheduler.run("several");
        beans.now = beans.now.plus(Duration.ofDays(1));
        scheduler.run("several");
        assertThat(own.waiting()).hasSize(2);
        beans.now = beans.now.plus(Duration.ofDays(1));
        holder.close();
        await().until(() -> beans.threads.size() == 2 && own.held().isEmpty());
        assertThat(JobRuns.of(other).last(job, 9)).extracting(JobRun::key).containsOnly(DAY, "2026-01-02");
    }

    @Test
    void O16_aFailedTakeOverReachesTheErrorHandlerOfItsScheduler() {
        holdElsewhere("named");
        ManualScheduler reports = context.getBean("reports", ManualScheduler.class);
        IllegalStateException failure = new IllegalStateException("no paper");
        beans.work = () -> {
            throw failure;
        };
        reports.run("named");
        holder.close();
        reports.drain();
        assertThat(beans.threads).containsExactly("reports-1");
        assertThat(reports.errors).containsExactly(failure);
        assertThat(run(DAY).map(JobRun::attempts)).contains(1);
    }

    @Test
    void O16_aFailedWaitReachesTheErrorHandler() {
        scheduler.run("cron");
        client.close();
        scheduler.drain();
        assertThat(scheduler.errors).singleElement().asString().contains("closed");
    }

    @Test
    void O16_aJobThatHasSucceededElsewhereNeedsNoThread_andNoMinimumHoldTime() {
        scheduler.run("cron");
        CompletableFuture<Void> busy = occupyScheduler();
        ((Attempt) other.once(job, DAY).begin(holder).join()).succeeded().join();
        holder.close();
        boolean isFree = other.lock(job).tryAcquire().isPresent();
        busy.complete(null);
        scheduler.drain();
        assertThat(isFree).isTrue();
        assertThat(beans.threads).isEmpty();
        assertThat(own.waiting()).isEmpty();
    }

    @Test
    void O16_anInstanceWithABusySchedulerPassesTheLockOn_andAsksAgainLater() {
        scheduler.run("cron");
        CompletableFuture<Void> busy = occupyScheduler();
        holder.close();
        CompletableFuture<Lease> idle = other.lock(job).acquireAsync();
        time.advance(StandByJob.HANDOVER_TIME);
        busy.complete(null);
        scheduler.drain();
        assertThat(run(DAY)).isEmpty();
        idle.join().close();
        scheduler.drain();
        assertThat(run(DAY).map(JobRun::attempts)).contains(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"nightly", "impatient"})
    void O16_theEndOfALimitedWaitReachesTheErrorHandler(String method) {
        holdElsewhere(method);
        scheduler.run(method);
        time.advance(Duration.ofSeconds(4));
        scheduler.drain();
        assertThat(scheduler.errors).isEmpty();
        time.advance(Duration.ofDays(1));
        scheduler.drain();
        assertThat(scheduler.errors).singleElement().isInstanceOf(LockBusyException.class);
        assertThat(own.waiting()).isEmpty();
    }

    @Test
    void O16_aSkippedJobDoesNotStandBy() {
        holdElsewhere("skipping");
        scheduler.run("skipping");
        holder.close();
        assertUnused();
    }

    @Test
    void O16_anAsyncJobStandsByWithoutAThreadOfItsExecutor() {
        holdElsewhere("async");
        ThreadPoolTaskExecutor executor = context.getBean(ThreadPoolTaskExecutor.class);
        scheduler.run("async");
        executor.submitCompletable(() -> {}).join();
        holder.close();
        scheduler.drain();
        executor.submitCompletable(() -> {}).join();
        assertThat(beans.threads).containsExactly("taskExecutor-1");
    }

    /** With {@code PROXY_SCHEDULER}, ShedLock runs a task of any other class without its lock. */
    @Test
    void theTasksOfOtherMethodsReachTheSchedulerAsSpringHasMadeThem() {
        assertThat(scheduler.repeating)
                .filteredOn(task -> task.toString().endsWith(".caller"))
                .map(task -> task.getClass().getName())
                .singleElement()
                .asString()
                .startsWith("org.springframework.");
    }

    @EnableScheduling
    static class OwnScheduler implements SchedulingConfigurer {
        final CompletableFuture<Throwable> error = new CompletableFuture<>();
        final SimpleAsyncTaskScheduler simple = new SimpleAsyncTaskScheduler();

        @Override
        public void configureTasks(ScheduledTaskRegistrar registrar) {
            simple.setErrorHandler(error::complete);
            registrar.setScheduler(simple);
        }
    }

    static class Failing {
        @Scheduled(fixedDelay = 3_600_000)
        @Locked(value = "cron", once = DAY)
        public void fail() {
            throw new IllegalStateException("no paper");
        }
    }

    @Test
    void O16_aConfigurerCanSetTheSchedulerThatBootUsesForVirtualThreads() {
        try (var application = LockedBeans.start(connect(), Failing.class, OwnScheduler.class);
                SimpleAsyncTaskScheduler simple = application.getBean(OwnScheduler.class).simple) {
            CompletableFuture<Void> free = new CompletableFuture<>();
            // All tasks with a fixed delay share one thread there.
            simple.scheduleWithFixedDelay(() -> free.complete(null), Duration.ofHours(1));
            free.join();
            holder.close();
            assertThat(application.getBean(OwnScheduler.class).error.join()).hasMessage("no paper");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"caller", "overloaded"})
    void O17_aDirectCallFromAScheduledMethodBlocks_alsoInAShutdown(String method) {
        scheduler.start(method);
        await().until(() -> own.waiting().size() == 1);
        beginShutdown();
        assertThat(beans.threads).isEmpty();
        holder.close();
        scheduler.drain();
        assertThat(beans.threads).containsExactly("taskScheduler-1", "returned");
    }

    @ParameterizedTest
    @ValueSource(strings = {"cron", "several", "reactive"})
    void O17_aShutdownWithdrawsAStandBy_andRefusesLaterStarts(String method) {
        holdElsewhere(method);
        scheduler.run(method);
        beginShutdown();
        assertThat(own.waiting()).isEmpty();
        holder.close();
        scheduler.run(method);
        assertUnused();
    }

    @Test
    void O17_theStandBysAreGoneBeforeTheApplicationsListeners_butAChildContextDoesNotCount() {
        scheduler.run("cron");
        try (GenericApplicationContext management = new GenericApplicationContext(context)) {
            management.refresh();
        }
        assertThat(own.waiting()).hasSize(1);
        CompletableFuture<Integer> waiting = new CompletableFuture<>();
        context.addApplicationListener(event -> waiting.complete(own.waiting().size()));
        context.close();
        assertThat(waiting).isCompletedWithValue(0);
    }

    @Test
    void O17_aStoppedApplicationHasNoStandBy_untilItsNextStart() {
        scheduler.run("cron");
        context.stop();
        assertThat(own.waiting()).isEmpty();
        context.start();
        scheduler.run("cron");
        assertThat(own.waiting()).hasSize(1);
    }

    @Test
    void O17_aShutdownReleasesAGrantThatWaitsForTheScheduler() {
        scheduler.run("cron");
        CompletableFuture<Void> busy = occupyScheduler();
        holder.close();
        beginShutdown();
        List<ProcessLockTracker.HeldLock> held = own.held();
        busy.complete(null);
        assertThat(held).isEmpty();
        assertUnused();
    }

    @Test
    void O17_aShutdownAtTheMomentOfTheGrantUsesNoAttempt() {
        scheduler.run("cron");
        atGrant = this::beginShutdown;
        holder.close();
        assertUnused();
    }

    @Test
    void O17_aShutdownWhileTheAttemptIsRecordedTakesItBack() {
        scheduler.run("cron");
        CompletableFuture<Void> busy = occupyScheduler();
        holder.close();
        // The next reading is the start time in the record.
        beans.atClockReading = this::beginShutdown;
        busy.complete(null);
        assertUnused();
    }

    @ParameterizedTest
    @ValueSource(strings = {"cron", "reactive"})
    void O17_anAttemptWhoseMethodHasBegunCounts(String method) {
        holdElsewhere(method);
        beans.work = () -> {
            beginShutdown();
            throw new IllegalStateException("interrupted");
        };
        scheduler.run(method);
        holder.close();
        scheduler.drain();
        assertThat(run(DAY).map(JobRun::state)).contains(JobRun.State.FAILED);
    }
}
