package io.claviger.spring;

import static io.claviger.fixtures.Await.await;
import static io.claviger.once.JobRun.State.FAILED;
import static io.claviger.once.JobRun.State.RUNNING;
import static io.claviger.once.JobRun.State.SUCCEEDED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.AttemptsExhaustedException;
import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LockClient;
import io.claviger.LossReason;
import io.claviger.NotHoldingException;
import io.claviger.once.JobRun;
import io.claviger.once.JobRuns;
import io.claviger.once.Once;
import io.claviger.test.TestLocks;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;

/** Tests one-time methods that block or return a future, with the transactions of a real database. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class OnceTest {
    private static final String NAME = "invoices";

    @RegisterExtension
    final TestLocks locks = new TestLocks();

    private final LockClient client = locks.client();
    private final AnnotationConfigApplicationContext context = LockedBeans.start(client, Jobs.class, Beans.class);
    private final Jobs jobs = context.getBean(Jobs.class);
    private final DataSourceTransactionManager database = context.getBean(DataSourceTransactionManager.class);
    private final TransactionTemplate caller = new TransactionTemplate(database);
    private final Beans calendar = context.getBean(Beans.class);
    private final AtomicInteger runs = new AtomicInteger();
    private final Runnable count = runs::incrementAndGet;

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Beans {
        private static final Instant MIDNIGHT_IN_TOKYO = Instant.parse("2026-03-28T15:00:00Z");

        private volatile Instant now = MIDNIGHT_IN_TOKYO.minusSeconds(1);

        void reachMidnight() {
            now = MIDNIGHT_IN_TOKYO;
        }

        @Bean
        DataSourceTransactionManager transactions() {
            DataSource source = new DriverManagerDataSource("jdbc:h2:mem:");
            return new DataSourceTransactionManager(source);
        }

        @Bean
        Clock clock() {
            InstantSource time = () -> now;
            return time.withZone(ZoneOffset.UTC);
        }
    }

    static class Jobs {
        @Locked(value = NAME, once = "{#key}")
        public void run(@Nullable String key, Runnable work) {
            work.run();
        }

        @Locked(value = NAME, once = "single/{#key}", attempts = 1, mode = Locked.Mode.WRITE)
        public void atMostOnce(String key, Runnable work) {
            work.run();
        }

        @Locked(value = NAME, once = "${version:v42}", skip = true, atLeast = "10m")
        public Optional<String> ifFree() {
            return Optional.of("migrated");
        }

        @Locked(value = NAME, once = "a")
        public String text(String result) {
            return result;
        }

        @Locked(value = NAME, once = "number")
        public Optional<Integer> number() {
            return Optional.of(7);
        }

        @Locked(value = NAME, once = "later")
        public CompletableFuture<String> later(CompletableFuture<String> work) {
            return work;
        }

        @Locked(value = NAME, once = "joining")
        @Transactional
        public void joining(Runnable work) {
            work.run();
        }

        @Locked(value = NAME, once = "independent")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void independent(Runnable work) {
            work.run();
        }

        @Locked(value = NAME, oncePer = "${period:day}")
        @Scheduled(cron = "-", zone = "Asia/Tokyo")
        public void daily(Runnable work) {
            work.run();
        }

        @Locked(value = NAME, oncePer = "hour")
        public Mono<Integer> hourly(Supplier<Integer> work) {
            return Mono.fromSupplier(work);
        }

        @Locked(NAME)
        public void locked(Runnable work) {
            work.run();
        }
    }

    private JobRun run(String key) {
        return JobRuns.of(client).get(NAME, key).orElseThrow();
    }

    private boolean isHeld() {
        return !client.holders(NAME).isEmpty();
    }

    private static void fail() {
        throw new IllegalStateException("no paper");
    }

    /** Starts a call in another thread, and returns when that waits. */
    private static CompletableFuture<Void> waiting(Runnable call) {
        return CompletableFuture.runAsync(call, task -> {
            Thread thread = new Thread(task);
            thread.start();
            // The delay skips the short waits on the way to the lock.
            await().pollDelay(Duration.ofMillis(100)).until(() -> thread.getState() == Thread.State.WAITING);
        });
    }

    @AfterEach
    void close() {
        context.close();
    }

    @Test
    void O1_aMethodSucceedsOnceForEachKey() {
        List.of("a", "b", "a", "b").forEach(key -> jobs.run(key, count));
        assertThat(runs).hasValue(2);
        assertThat(isHeld()).isFalse();
    }

    @Test
    void O1_aLaterCallGetsTheTextOrAnEmptyResult() throws InterruptedException {
        assertThat(jobs.text("first")).isEqualTo("first");
        assertThat(jobs.text("second")).isEqualTo("first");
        assertThat(jobs.number()).contains(7);
        assertThat(jobs.number()).isEmpty();
        assertThat(client.once(NAME, "a").call(attempt -> "third")).contains("first");
    }

    @Test
    void O1_aTextThatIsTooLongIsReturnedButNotKept() {
        String text = "x".repeat(Once.MAX_RESULT_BYTES + 1);
        assertThat(jobs.text(text)).isEqualTo(text);
        assertThat(jobs.text("second")).isNull();
    }

    @Test
    void O1_aSkippedCallUsesNoAttemptAndOnlyAnAttemptKeepsTheMinimumTime() throws InterruptedException {
        Lease other = client.lock(NAME).acquire();
        assertThat(jobs.ifFree()).isEmpty();
        other.release();
        assertThat(jobs.ifFree()).contains("migrated");
        assertThat(run("v42").attempts()).isEqualTo(1);
        assertThat(isHeld()).isTrue();
        locks.advance(Duration.ofMinutes(11));
        assertThat(jobs.ifFree()).contains("migrated");
        assertThat(isHeld()).isFalse();
    }

    @Test
    void O2_aWaitingCallTakesOverAfterAFailure() {
        List<CompletableFuture<Void>> others = new CopyOnWriteArrayList<>();
        assertThatThrownBy(() -> jobs.run("a", () -> {
                    others.add(waiting(() -> jobs.run("a", count)));
                    others.add(waiting(() -> jobs.run("a", count)));
                    fail();
                }))
                .hasMessage("no paper");
        others.forEach(CompletableFuture::join);
        assertThat(runs).hasValue(1);
        assertThat(run("a").attempts()).isEqualTo(2);
    }

    @Test
    void O2_theAttemptsAreLimited() {
        for (int attempt = 1; attempt <= 3; attempt++) {
            assertThatThrownBy(() -> jobs.run("a", OnceTest::fail)).hasMessage("no paper");
        }
        assertThatThrownBy(() -> jobs.run("a", count)).isInstanceOf(AttemptsExhaustedException.class);
        assertThatThrownBy(() -> jobs.atMostOnce("b", OnceTest::fail)).hasMessage("no paper");
        assertThatThrownBy(() -> jobs.atMostOnce("b", count)).isInstanceOf(AttemptsExhaustedException.class);
        assertThat(runs).hasValue(0);
        assertThat(isHeld()).isFalse();
    }

    @Test
    void O3_theAttemptIsRecordedBeforeTheMethodStarts() {
        jobs.run("a", () -> assertThat(run("a").state()).isEqualTo(RUNNING));
        assertThat(run("a").state()).isEqualTo(SUCCEEDED);
    }

    @ParameterizedTest
    @NullSource
    @ValueSource(strings = {"", " ", "\uD800"})
    void aBadKeyIsRefusedBeforeTheWait(@Nullable String key) throws InterruptedException {
        client.lock(NAME).acquire();
        assertThatThrownBy(() -> jobs.run(key, count))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("@Locked on OnceTest.Jobs.run: ")
                .hasMessageContaining("key");
    }

    @Test
    void O4_aLostLockRecordsNoSuccess() {
        assertThatThrownBy(() -> jobs.run("a", () -> locks.lose(NAME, LossReason.EXPIRED)))
                .isInstanceOf(LeaseLostException.class);
        assertThatThrownBy(() -> jobs.locked(() -> assertThatThrownBy(
                                () -> jobs.run("a", () -> locks.lose(NAME, LossReason.EXPIRED)))
                        .isInstanceOf(NotHoldingException.class)))
                .isInstanceOf(LeaseLostException.class);
        jobs.run("a", count);
        assertThat(run("a").attempts()).isEqualTo(3);
    }

    @Test
    void O4_theSuccessIsRecordedAfterTheCommitAndBeforeTheRelease() {
        List<CompletableFuture<Void>> others = new CopyOnWriteArrayList<>();
        caller.executeWithoutResult(status -> {
            jobs.joining(count);
            others.add(waiting(() -> jobs.joining(count)));
            assertThat(run("joining").state()).isEqualTo(RUNNING);
        });
        assertThat(run("joining").state()).isEqualTo(SUCCEEDED);
        others.get(0).join();
        assertThat(runs).hasValue(1);
    }

    @Test
    void O4_theRollbackOfTheCallerIsAFailure() {
        caller.executeWithoutResult(status -> {
            jobs.joining(count);
            jobs.run("b", count);
            status.setRollbackOnly();
        });
        assertThat(List.of(run("joining").state(), run("b").state())).containsOnly(FAILED);
        assertThat(isHeld()).isFalse();
    }

    @Test
    void O4_aRollbackWithoutAnExceptionIsAFailure() {
        jobs.joining(() -> TransactionAspectSupport.currentTransactionStatus().setRollbackOnly());
        assertThat(run("joining").state()).isEqualTo(FAILED);
    }

    @Test
    void O4_aFailedCommitIsAFailure() {
        Runnable failingCommit =
                () -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void beforeCommit(boolean readOnly) {
                        fail();
                    }
                });
        assertThatThrownBy(() -> jobs.joining(failingCommit)).hasMessage("no paper");
        assertThat(run("joining").state()).isEqualTo(FAILED);
        assertThatThrownBy(() -> caller.executeWithoutResult(status -> jobs.joining(failingCommit)))
                .hasMessage("no paper");
        assertThat(run("joining").state()).isEqualTo(FAILED);
        assertThat(run("joining").attempts()).isEqualTo(2);
    }

    @Test
    void O4_onlyARollbackToAnEarlierSavepointIsAFailure() {
        TransactionTemplate nested = new TransactionTemplate(database);
        nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
        caller.executeWithoutResult(status -> {
            jobs.run("kept", count);
            nested.executeWithoutResult(savepoint -> {
                jobs.run("undone", count);
                savepoint.setRollbackOnly();
            });
        });
        assertThat(run("kept").state()).isEqualTo(SUCCEEDED);
        assertThat(run("undone").state()).isEqualTo(FAILED);
    }

    @Test
    void O1_aTransactionOfItsOwnOutlastsTheRollbackOfTheCaller() {
        caller.executeWithoutResult(status -> {
            jobs.independent(count);
            status.setRollbackOnly();
        });
        jobs.independent(count);
        assertThat(runs).hasValue(1);
    }

    @Test
    void O1_aSecondCallInOneTransactionDoesNotRun() {
        caller.executeWithoutResult(status -> {
            assertThatThrownBy(() -> jobs.run("a", OnceTest::fail)).hasMessage("no paper");
            assertThat(jobs.text("first")).isEqualTo("first");
            assertThat(jobs.text("second")).isEqualTo("first");
        });
        assertThat(run("a").state()).isEqualTo(SUCCEEDED);
        assertThat(run("a").attempts()).isEqualTo(2);
        assertThat(isHeld()).isFalse();
    }

    @Test
    void O1_nestedCallsShareTheLockAndKeepTheirOwnRecords() {
        jobs.locked(() -> {
            assertThatThrownBy(() -> jobs.run("outer", () -> {
                        jobs.run("inner", count);
                        jobs.run("inner", count);
                        jobs.run("outer", count);
                    }))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("'outer' is still running");
            assertThat(isHeld()).isTrue();
        });
        assertThat(runs).hasValue(1);
        assertThat(run("outer").state()).isEqualTo(FAILED);
        assertThat(isHeld()).isFalse();
    }

    @Test
    void O4_aFutureSucceedsWithItsWorkWhateverTheCallerDoes() {
        CompletableFuture<String> work = new CompletableFuture<>();
        jobs.later(work).cancel(true);
        assertThat(run("later").state()).isEqualTo(RUNNING);
        work.complete("sent");
        assertThat(jobs.later(new CompletableFuture<>())).isCompletedWithValue("sent");
    }

    @Test
    void O2_failedOrCancelledWorkOfAFutureIsAFailure() {
        CompletableFuture<String> work = new CompletableFuture<>();
        CompletableFuture<String> result = jobs.later(work);
        work.cancel(true);
        assertThatThrownBy(result::join).isInstanceOf(CancellationException.class);
        assertThat(run("later").state()).isEqualTo(FAILED);
        assertThatThrownBy(jobs.later(CompletableFuture.failedFuture(new IllegalStateException("no paper")))::join)
                .hasRootCauseMessage("no paper");
        assertThat(jobs.later(CompletableFuture.completedFuture("sent")).join()).isEqualTo("sent");
        assertThat(run("later").attempts()).isEqualTo(3);
        assertThat(isHeld()).isFalse();
    }

    @Test
    void O4_aFutureAndItsTransactionCanEndInEitherOrder() {
        caller.executeWithoutResult(status -> {
            jobs.later(CompletableFuture.completedFuture("undone")).join();
            status.setRollbackOnly();
        });
        CompletableFuture<String> work = new CompletableFuture<>();
        List<CompletableFuture<String>> results = new CopyOnWriteArrayList<>();
        caller.executeWithoutResult(status -> results.add(jobs.later(work)));
        assertThat(run("later").state()).isEqualTo(RUNNING);
        work.complete("sent");
        results.get(0).join();
        assertThat(isHeld()).isFalse();
        assertThat(jobs.later(new CompletableFuture<>())).isCompletedWithValue("sent");
    }

    @Test
    void O5_theDayIsThatOfTheCallInTheZoneOfTheSchedule() throws InterruptedException {
        Lease other = client.lock(NAME).acquire();
        CompletableFuture<Void> beforeMidnight = waiting(() -> jobs.daily(count));
        calendar.reachMidnight();
        other.release();
        beforeMidnight.join();
        jobs.daily(count);
        jobs.daily(count);
        assertThat(runs).hasValue(2);
        assertThat(JobRuns.of(client).last(NAME, 9))
                .extracting(JobRun::key)
                .containsExactlyInAnyOrder("2026-03-28", "2026-03-29");
    }

    @Test
    void O5_eachSubscriptionReadsTheCalendarAsAScheduleNeedsIt() {
        Mono<Integer> scheduled = jobs.hourly(runs::incrementAndGet);
        assertThat(scheduled.block()).isEqualTo(1);
        assertThat(scheduled.block()).isNull();
        calendar.reachMidnight();
        assertThat(scheduled.block()).isEqualTo(2);
    }
}
