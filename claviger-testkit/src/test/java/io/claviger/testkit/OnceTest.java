package io.claviger.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.NotHoldingException;
import io.claviger.RejectedException;
import io.claviger.engine.Rejection;
import io.claviger.internal.failure.Reasons;
import io.claviger.kv.Value;
import io.claviger.once.Attempt;
import io.claviger.once.CalendarPeriod;
import io.claviger.once.JobRun;
import io.claviger.once.JobRuns;
import io.claviger.once.JobStart;
import io.claviger.once.JobStatus;
import io.claviger.once.Once;
import io.claviger.spi.KeyValueBackend;
import io.claviger.spi.LockBackend;
import io.claviger.spi.PutRequest;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** Tests one-time jobs with a moving calendar, unusual results and a full store. */
class OnceTest {
    private final LocalContract space = new LocalContract();
    private final LockClient client = space.open();
    private final JobRuns runs = JobRuns.of(client);
    private Instant now = Instant.parse("2026-12-26T22:59:59Z");
    private boolean full;

    private final Clock berlin = new Clock() {
        @Override
        public ZoneId getZone() {
            return ZoneId.of("Europe/Berlin");
        }

        @Override
        public Clock withZone(ZoneId zone) {
            return Clock.fixed(now, zone);
        }

        @Override
        public Instant instant() {
            return now;
        }
    };

    @Test
    void O5_aJobThatOutlastsItsDayCountsForThatDayOnly() throws InterruptedException {
        Once nightly = client.oncePer("nightly", CalendarPeriod.DAY).withClock(berlin);
        List<String> keys = new ArrayList<>();
        Once.Task<RuntimeException> task = attempt -> {
            keys.add(attempt.key());
            now = now.plusSeconds(2);
        };
        assertThat(nightly.run(task)).isTrue();
        assertThat(nightly.run(task)).isTrue();
        assertThat(nightly.run(task)).isFalse();
        assertThat(keys).containsExactly("2026-12-26", "2026-12-27");
    }

    @Test
    void O5_aCallerThatWaitsPastMidnightKeepsItsDay() throws InterruptedException {
        Once nightly = client.oncePer("nightly", CalendarPeriod.DAY).withClock(berlin);
        Once waiting = nightly.withCurrentKey();
        nightly.run(attempt -> now = now.plusSeconds(2));
        assertThat(waiting.run(attempt -> {})).isFalse();
    }

    @Test
    void O5_theRecordOfAMonthOutlastsTwoMonthsAndThenExpires() throws InterruptedException {
        client.oncePer("report", CalendarPeriod.MONTH).withClock(berlin).run(attempt -> {});
        space.advance(Duration.ofDays(61));
        assertThat(runs.get("report", "2026-12")).isPresent();
        space.advance(Duration.ofDays(2));
        assertThat(runs.get("report", "2026-12")).isEmpty();
    }

    @Test
    void O1_aResultThatIsTooLargeDoesNotRepeatTheJob() throws InterruptedException {
        Once once = client.once("job", "key");
        assertThatThrownBy(() -> once.call(attempt -> "x".repeat(Once.MAX_RESULT_BYTES + 1)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("65536 bytes");
        assertThat(once.call(attempt -> "again")).isEmpty();
    }

    @Test
    void O1_aCallerThatFindsASuccessKeepsNoMinimumTime() throws InterruptedException {
        client.once("job", "key").run(attempt -> {});
        client.once("job", "key")
                .withOptions(LockOptions.atLeast(Duration.ofHours(1)))
                .run(attempt -> {});
        assertThat(client.lock("job").tryAcquire()).isPresent();
    }

    @Test
    void O1_recordsOfTheFirstFormatAreRead() throws InterruptedException {
        client.keyValues()
                .put(
                        ".claviger/once/db/migrate/v4%2F2",
                        Value.text("format=1&state=succeeded&attempts=2&host=db+%C3%A4&token=17"
                                + "&started_ms=1798325999000&duration_ms=1500&status=0&result=w6Q_Pw%3D%3D&later=1"));
        JobRun run = runs.get("db/migrate", "v4/2").orElseThrow();
        assertThat(List.<Object>of(run.attempts(), run.host(), run.token(), run.started()))
                .containsExactly(2, "db ä", 17L, now);
        assertThat(run.duration()).contains(Duration.ofMillis(1500));
        assertThat(client.once("db/migrate", "v4/2").call(attempt -> "again")).contains("ä??");
    }

    @Test
    void O4_aTaskThatLosesItsLockHasNotSucceeded() {
        assertThatThrownBy(() -> client.once("job", "key").run(attempt -> space.revoke("job")))
                .isInstanceOf(LeaseLostException.class);
        assertThat(runs.get("job", "key").orElseThrow().state()).isEqualTo(JobRun.State.ABANDONED);
    }

    @Test
    void O3_aTaskDoesNotStartIfItsAttemptCannotBeRecorded() {
        full = true;
        List<Attempt> started = new ArrayList<>();
        assertThatThrownBy(() -> withFullStore().once("job", "key").run(started::add))
                .isInstanceOf(RejectedException.class);
        assertThat(started).isEmpty();
        assertThat(client.holders("job")).isEmpty();
    }

    @Test
    void O4_aSuccessIsRecordedWhenTheStoreHasRoomAgain() {
        CompletableFuture<Void> recorded = succeedWhileFull();
        space.advance(Duration.ofSeconds(30));
        assertThat(recorded).isNotDone();
        full = false;
        space.advance(Duration.ofSeconds(1));
        assertThat(recorded).isCompleted();
        assertThat(runs.get("job", "key").orElseThrow().state()).isEqualTo(JobRun.State.SUCCEEDED);
    }

    @Test
    void O4_aSuccessThatCannotBeRecordedIsReportedAfterAMinute() {
        CompletableFuture<Void> recorded = succeedWhileFull();
        space.advance(Attempt.RECORDING_TIME.plusSeconds(1));
        assertThatThrownBy(() -> recorded.getNow(null)).hasCauseInstanceOf(RejectedException.class);
    }

    @Test
    void O12_aSummaryThatFailsOrHangsKeepsNoJobFromRunning() {
        for (CompletableFuture<?> response :
                List.of(CompletableFuture.failedFuture(new RejectedException("full")), new CompletableFuture<>())) {
            Once job = withWrites(put -> put.key().endsWith("/ "), response)
                    .oncePer("job", CalendarPeriod.DAY)
                    .withClock(berlin)
                    .withLog((level, text) -> {});
            try (Lease lease = job.lock().tryAcquire().orElseThrow()) {
                CompletableFuture<Void> recorded = job.begin(lease).thenCompose(turn -> ((Attempt) turn).succeeded());
                space.advance(Duration.ofSeconds(21));
                assertThat(recorded).isCompleted();
            }
            assertThat(runs.check(now)).extracting(JobStatus::state).containsExactly(JobStatus.State.OK);
            now = now.plus(Duration.ofDays(3));
        }
    }

    @Test
    void O3_aJobDoesNotStartIfItsSummaryShowsThatTheLockIsLost() throws InterruptedException {
        full = true;
        NotHoldingException refusal = new NotHoldingException("summary", "job", "the token 1");
        Once job = withWrites(put -> full && put.key().endsWith("/ "), CompletableFuture.failedFuture(refusal))
                .oncePer("job", CalendarPeriod.DAY)
                .withClock(berlin)
                .withLog((level, text) -> {});
        List<Integer> started = new ArrayList<>();
        assertThatThrownBy(() -> job.run(attempt -> started.add(attempt.number())))
                .isSameAs(refusal);
        full = false;
        job.run(attempt -> started.add(attempt.number()));
        assertThat(started).containsExactly(1);
    }

    @Test
    void O28_aStartThatOutlastsOutagesAlsoOutlastsAFullDisk_andKeepsItsResult() {
        RejectedException noSpace = Reasons.attach(new RejectedException("the disk is full"), Rejection.NO_STORAGE);
        Once once = withWrites(put -> full, CompletableFuture.failedFuture(noSpace))
                .once("job", "key")
                .withLog((level, text) -> {});
        Attempt attempt = (Attempt) JobStart.of(once, new JobStart.Caller(true, false, false, () -> false, why -> {}))
                .onGrant(once.lock().tryAcquire().orElseThrow())
                .join();
        full = true;
        CompletableFuture<Void> recorded = attempt.succeeded(Value.text("receipt"));
        space.advance(Duration.ofMinutes(59));
        full = false;
        space.advance(Duration.ofSeconds(1));
        assertThat(recorded).isCompleted();
        assertThat(runs.get("job", "key").orElseThrow().result()).contains(Value.text("receipt"));
    }

    private CompletableFuture<Void> succeedWhileFull() {
        Once once = withFullStore().once("job", "key");
        Attempt attempt =
                (Attempt) once.begin(once.lock().tryAcquire().orElseThrow()).join();
        full = true;
        return attempt.succeeded();
    }

    /** Returns a client whose writes are refused while {@link #full} is set. */
    private LockClient withFullStore() {
        return withWrites(put -> full, CompletableFuture.failedFuture(new RejectedException("the disk is full")));
    }

    private LockClient withWrites(Predicate<PutRequest> affected, CompletableFuture<?> response) {
        LockBackend backend = space.open().backend();
        KeyValueBackend store = proxy(
                KeyValueBackend.class,
                (self, method, arguments) -> method.getName().equals("put") && affected.test((PutRequest) arguments[0])
                        ? response
                        : method.invoke(backend.keyValues(), arguments));
        return LockClient.over(proxy(
                LockBackend.class,
                (self, method, arguments) ->
                        method.getName().equals("keyValues") ? store : method.invoke(backend, arguments)));
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
