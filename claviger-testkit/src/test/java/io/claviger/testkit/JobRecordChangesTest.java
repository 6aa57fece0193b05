package io.claviger.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.AttemptsExhaustedException;
import io.claviger.IndeterminateException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.NotHoldingException;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.kv.ReadConsistency;
import io.claviger.kv.Value;
import io.claviger.once.Attempt;
import io.claviger.once.CalendarPeriod;
import io.claviger.once.JobRun;
import io.claviger.once.JobRuns;
import io.claviger.once.Once;
import io.claviger.spi.DeleteRequest;
import io.claviger.spi.KeyValueBackend;
import io.claviger.spi.LockBackend;
import io.claviger.spi.PutRequest;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tries each way in which the record of a run is undone, overwritten or deleted. All calls run in one thread. */
class JobRecordChangesTest {
    private static final Clock CLOCK = Clock.fixed(Instant.parse("2026-03-30T12:00:00Z"), ZoneOffset.UTC);
    private static final String KEY = "2026-03-30";
    private static final String RECORD = ".claviger/once/job/" + KEY;
    private static final String SUMMARY = ".claviger/once/job/ ";
    private static final WriteFault NOT_SENT =
            write -> CompletableFuture.failedFuture(new UnavailableException("outage"));
    private static final WriteFault REFUSED = write -> CompletableFuture.failedFuture(new RejectedException("full"));
    private static final WriteFault LOST_REQUEST =
            write -> CompletableFuture.failedFuture(new IndeterminateException("no response"));
    private static final WriteFault LOST_RESPONSE = write -> {
        write.call();
        return LOST_REQUEST.apply(write);
    };

    /** Takes the place of a put or a delete, and returns its future. */
    private interface WriteFault {
        Object apply(Callable<Object> write) throws Exception;
    }

    /** The ways in which a caller comes to remember an attempt that has never begun. */
    enum Unstarted {
        REQUEST_LOST,
        RESPONSE_LOST,
        LOCK_LOST_AT_THE_SUMMARY,
        UNDO_FAILED,
        UNDONE
    }

    enum End {
        SUCCEEDED(Attempt::succeeded),
        FAILED(Attempt::failed),
        NOT_STARTED(Attempt::notStarted);

        @SuppressWarnings("ImmutableEnumChecker") // A method reference has no state.
        private final Function<Attempt, CompletableFuture<Void>> report;

        End(Function<Attempt, CompletableFuture<Void>> report) {
            this.report = report;
        }
    }

    private final LocalContract space = new LocalContract();

    /** The fault of the next write of {@link #client}, by the key of its record. */
    private final Map<String, WriteFault> faults = new HashMap<>();

    private final LockClient client = faultyClient();
    private final Once job = jobOf(client);
    private final Once elsewhere = jobOf(space.open());
    private final JobRuns runs = JobRuns.of(client);

    @ParameterizedTest
    @EnumSource
    void O1_aCallerWithAnUnstartedAttemptDoesNotRunAfterTheSuccessOfAnother(Unstarted how) throws Exception {
        leaveUnstarted(how);
        attempt(elsewhere, End.SUCCEEDED);

        assertDone(job);
    }

    @ParameterizedTest
    @EnumSource
    void O2_aCallerWithAnUnstartedAttemptCountsTheCrashOfAnother(Unstarted how) {
        leaveUnstarted(how);
        Attempt crashed = begin(elsewhere);
        crashed.lease().close();

        assertThatThrownBy(() -> job.withAttempts(crashed.number()).run(attempt -> {}))
                .isInstanceOf(AttemptsExhaustedException.class);
    }

    @ParameterizedTest
    @EnumSource
    void O3_aCallerUndoesItsUnstartedAttempt_andNoOther(Unstarted how) throws Exception {
        attempt(elsewhere, End.FAILED);
        leaveUnstarted(how);
        failToBegin(RECORD, NOT_SENT);

        assertThat(attempt(job, End.FAILED).number()).isEqualTo(2);
        assertThat(attempt(job, End.SUCCEEDED).number()).isEqualTo(3);
        assertDone(job);
    }

    @Test
    void O2_aStartedAttemptCounts_thoughItsRecordEqualsThatOfAnUnstartedOne() {
        Once single = job.withAttempts(1);
        Attempt undone = begin(single);
        assertThat(undone.notStarted()).isCompleted();
        assertThat(single.begin(undone.lease())).isCompletedWithValueMatching(Attempt.class::isInstance);
        undone.lease().close();

        assertThatThrownBy(() -> single.run(attempt -> {})).isInstanceOf(AttemptsExhaustedException.class);
    }

    @ParameterizedTest
    @EnumSource
    void O4_aFormerHolderDoesNotChangeASuccess(End end) throws Exception {
        // The first attempt is undone by a delete, and the second one by a put.
        Attempt first = begin(job);
        first.lease().close();
        Attempt second = begin(job);
        second.lease().close();
        attempt(elsewhere, End.SUCCEEDED);

        assertThat(end.report.apply(first)).isCompletedExceptionally();
        assertThat(end.report.apply(second)).isCompletedExceptionally();

        assertDone(job);
        assertThat(run().attempts()).isEqualTo(3);
    }

    @Test
    void O4_aCallerThatIsPausedBetweenItsReadAndItsWriteDoesNotChangeASuccess() throws Exception {
        Lease lease = job.lock().tryAcquire().orElseThrow();
        faults.put(RECORD, write -> {
            lease.close();
            attempt(elsewhere, End.SUCCEEDED);
            return write.call();
        });

        assertThat(job.begin(lease)).isCompletedExceptionally();
        assertDone(job);
    }

    @ParameterizedTest
    @EnumSource
    void O1_aSecondReportDoesNotChangeASuccess(End end) throws Exception {
        Attempt attempt = begin(job);
        assertThat(attempt.succeeded(Value.text("first"))).isCompleted();
        assertThat(end.report.apply(attempt)).isCompleted();
        attempt.lease().close();

        assertThat(job.call(again -> "second")).contains("first");
    }

    @ParameterizedTest
    @EnumSource
    void O23_anExtraRunDoesNotChangeASuccess(End end) throws Exception {
        attempt(job, End.SUCCEEDED);
        JobRun success = run();

        Attempt extra = begin(job.again());
        assertThat(run()).isEqualTo(success);
        assertThat(end.report.apply(extra)).isCompleted();
        extra.lease().close();

        assertThat(run()).isEqualTo(success);
        assertDone(job);
    }

    @Test
    void O23_theFirstSuccessOfAnExtraRunIsRecorded() throws Exception {
        attempt(job, End.FAILED);
        attempt(job.withAttempts(1).again(), End.SUCCEEDED);

        assertDone(job);
    }

    @Test
    void O1_noOtherOptionMakesAnExtraRun() throws Exception {
        attempt(job, End.SUCCEEDED);

        for (Once base : List.of(job, job.outlastingOutages(), job.unwatched())) {
            assertDone(base.withAttempts(9));
            assertDone(base.withClock(CLOCK));
            assertDone(base.withLog((level, text) -> {}));
            assertDone(base.withOptions(LockOptions.DEFAULT));
            assertDone(base.withTolerance(Duration.ofHours(1)));
            assertDone(base.unwatched());
            assertDone(base.outlastingOutages());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, -1})
    void O1_onlyTheStatusZeroIsASuccess(int status) {
        assertThat(begin(job).exited(status)).isCompleted();

        assertThat(elsewhere.findSuccess().join().isPresent()).isEqualTo(status == 0);
        assertThat(elsewhere.again().findSuccess().join()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void O4_theWriteOfASuccessIsRetried_evenAfterTheTimeLimit(boolean sent) throws Exception {
        Attempt attempt = begin(job.withOptions(LockOptions.atMost(Duration.ofMillis(500))));
        faults.put(RECORD, sent ? LOST_REQUEST : NOT_SENT);
        CompletableFuture<Void> recorded = attempt.succeeded();
        faults.put(RECORD, sent ? LOST_REQUEST : NOT_SENT);

        space.advance(Duration.ofSeconds(1));
        assertThat(recorded).isNotDone();
        assertThat(attempt.succeeded()).as("a second report").isNotDone();
        space.advance(Duration.ofSeconds(1));

        assertThat(recorded).isCompleted();
        attempt.lease().close();
        assertDone(elsewhere);
    }

    /** A retry would wait for the virtual clock, so its log message fails the test. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void O21_aSuccessThatCannotBeRecordedIsReported_andItsTaskIsNotRepeated(boolean withResult) {
        NotHoldingException refusal = new NotHoldingException(RECORD, "job", "the token 1");
        Once retrying = job.outlastingOutages()
                .withLog((level, text) -> assertThat(text).doesNotContain("keeps trying"));
        Once.Call<String, RuntimeException> task = attempt -> {
            faults.put(RECORD, write -> CompletableFuture.failedFuture(refusal));
            return "result";
        };

        assertThatThrownBy(withResult ? () -> retrying.call(task) : () -> retrying.run(task::call))
                .isSameAs(refusal);
    }

    @Test
    void O1_theLargestResultIsKept() throws Exception {
        String result = "x".repeat(Once.MAX_RESULT_BYTES);

        assertThat(job.call(attempt -> result)).contains(result);
        assertThat(elsewhere.call(attempt -> "second")).contains(result);
    }

    @Test
    void O1_aSuccessInANewerFormatIsNotOverwritten() {
        attempt(job, End.SUCCEEDED);
        String stored = client.keyValues().get(RECORD).orElseThrow().value().asText();
        client.keyValues().put(RECORD, Value.text(stored.replace("format=1", "format=2")));

        assertThatThrownBy(() -> job.run(attempt -> {})).hasMessageContaining("newer version");
    }

    @Test
    void O1_anAttemptNeedsTheExclusiveLockOfItsJob() {
        for (Lease wrong : List.of(
                client.lock("other").tryAcquire().orElseThrow(),
                client.readWriteLock("job").readLock().tryAcquire().orElseThrow())) {
            assertThatThrownBy(() -> job.begin(wrong)).isInstanceOf(IllegalArgumentException.class);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void O6_aSuccessThatIsRecordedDuringTheCallIsNotForgotten(boolean all) throws Exception {
        attempt(job, End.FAILED);
        faults.put(RECORD, delete -> {
            attempt(elsewhere, End.SUCCEEDED);
            return delete.call();
        });

        assertThatThrownBy(all ? () -> runs.forgetAll("job") : () -> runs.forget("job", KEY))
                .isInstanceOf(RejectedException.class);
        assertDone(job);
    }

    @Test
    void O6_anAttemptIsForgottenOnlyAfterItHasLostItsLock() {
        Attempt running = begin(job);
        assertThatThrownBy(() -> runs.forget("job", KEY)).hasMessageContaining("is running");
        assertThatThrownBy(() -> runs.forgetAll("job")).hasMessageContaining("is running");

        running.lease().close();
        assertThat(elsewhere.lock().tryAcquire()).isPresent();
        assertThat(runs.forget("job", KEY)).isTrue();
        assertThat(runs.forget("job", KEY)).isFalse();
    }

    @Test
    void O6_anAttemptWithoutATokenIsNotForgottenWhileItsLockIsHeld() {
        begin(job);
        String stored = client.keyValues().get(RECORD).orElseThrow().value().asText();
        client.keyValues().put(RECORD, Value.text(stored.replaceFirst("token=\\d+", "token=0")));

        assertThatThrownBy(() -> runs.forget("job", KEY)).hasMessageContaining("is running");
    }

    @Test
    void O21_aRetryAfterAnOutageDoesNotRunAfterTheSuccessOfAnother() throws Exception {
        faults.put(RECORD, LOST_RESPONSE);

        // The caller logs this message after it has set the timer of its retry, and before it waits.
        assertDone(job.outlastingOutages().withLog((level, text) -> {
            if (text.contains("keeps trying")) {
                attempt(elsewhere, End.SUCCEEDED);
                space.advance(Duration.ofSeconds(1));
            }
        }));
    }

    @Test
    void O13_forgettingAJobKeepsTheSuccessOfOneBelowItsName() throws Exception {
        Once below = client.once("job/part", KEY);
        attempt(below, End.SUCCEEDED);
        attempt(job, End.SUCCEEDED);

        assertThat(runs.forgetAll("job")).isTrue();
        assertDone(below);
    }

    @ParameterizedTest
    @ValueSource(strings = {RECORD, SUMMARY})
    void O36_aRefusedRecordIsWrittenWithoutItsReason(String key) {
        Attempt attempt = begin(job);
        faults.put(key, REFUSED);
        assertThat(attempt.exitedWith(1, "disk full")).isCompleted();
        assertThat(stored(key)).contains("failed").doesNotContain("reason");
    }

    @Test
    void O36_aReasonDoesNotKeepAnAttemptFromBeingUndone() {
        failWithReason();
        Attempt second = begin(job);
        faults.put(RECORD, REFUSED);
        assertThat(second.notStarted()).isCompleted();
        assertThat(stored(RECORD)).contains("state=failed&attempts=1").doesNotContain("reason");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void O36_aSuccessOfTheKeyRemovesTheReason(boolean namesKey) {
        failWithReason();
        attempt(namesKey ? client.once("job", KEY) : job, End.SUCCEEDED);
        assertThat(stored(RECORD) + stored(SUMMARY)).doesNotContain("reason");
    }

    private void failWithReason() {
        Attempt attempt = begin(job);
        assertThat(attempt.exitedWith(1, "disk full")).isCompleted();
        attempt.lease().close();
        assertThat(List.of(stored(RECORD), stored(SUMMARY))).allMatch(text -> text.contains("reason"));
    }

    private String stored(String key) {
        return client.keyValues().get(key).orElseThrow().value().asText();
    }

    private void leaveUnstarted(Unstarted how) {
        switch (how) {
            case REQUEST_LOST -> failToBegin(RECORD, LOST_REQUEST);
            case RESPONSE_LOST -> failToBegin(RECORD, LOST_RESPONSE);
            case LOCK_LOST_AT_THE_SUMMARY ->
                failToBegin(
                        SUMMARY,
                        write ->
                                CompletableFuture.failedFuture(new NotHoldingException(SUMMARY, "job", "the token 1")));
            case UNDO_FAILED -> {
                Attempt attempt = begin(job);
                faults.put(RECORD, NOT_SENT);
                assertThat(attempt.notStarted()).isCompletedExceptionally();
                attempt.lease().close();
            }
            case UNDONE -> attempt(job, End.NOT_STARTED);
        }
    }

    private void failToBegin(String key, WriteFault fault) {
        faults.put(key, fault);
        try (Lease lease = job.lock().tryAcquire().orElseThrow()) {
            assertThat(job.begin(lease)).isCompletedExceptionally();
        }
        assertThat(faults).isEmpty();
    }

    private static Attempt begin(Once job) {
        CompletableFuture<Once.Turn> turn = job.begin(job.lock().tryAcquire().orElseThrow());
        assertThat(turn).isCompleted();
        return (Attempt) turn.join();
    }

    private static Attempt attempt(Once job, End end) {
        Attempt attempt = begin(job);
        assertThat(end.report.apply(attempt)).isCompleted();
        attempt.lease().close();
        return attempt;
    }

    private static void assertDone(Once job) throws InterruptedException {
        assertThat(job.run(attempt -> {})).as("a run after the success").isFalse();
    }

    private JobRun run() {
        return runs.get("job", KEY).orElseThrow();
    }

    private static Once jobOf(LockClient client) {
        return client.oncePer("job", CalendarPeriod.DAY).withClock(CLOCK).withLog((level, text) -> {});
    }

    /** Returns a client with {@link #faults}. Its reads find nothing if they accept outdated data. */
    private LockClient faultyClient() {
        LockBackend backend = space.open().backend();
        KeyValueBackend store = proxy(KeyValueBackend.class, (self, method, arguments) -> {
            if (arguments == null) {
                return method.invoke(backend.keyValues());
            }
            if (method.getName().equals("get") && arguments[1] == ReadConsistency.EVENTUAL) {
                return CompletableFuture.completedFuture(Optional.empty());
            }
            String written = arguments[0] instanceof PutRequest put
                    ? put.key()
                    : arguments[0] instanceof DeleteRequest delete ? delete.key() : "";
            Callable<Object> call = () -> method.invoke(backend.keyValues(), arguments);
            WriteFault fault = faults.remove(written);
            return fault == null ? call.call() : fault.apply(call);
        });
        return LockClient.over(proxy(
                LockBackend.class,
                (self, method, arguments) ->
                        method.getName().equals("keyValues") ? store : method.invoke(backend, arguments)));
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
