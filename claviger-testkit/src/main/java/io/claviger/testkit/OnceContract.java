package io.claviger.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.AttemptsExhaustedException;
import io.claviger.Capability;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.NotHoldingException;
import io.claviger.RejectedException;
import io.claviger.kv.Entry;
import io.claviger.once.Attempt;
import io.claviger.once.CalendarPeriod;
import io.claviger.once.JobRun;
import io.claviger.once.JobRuns;
import io.claviger.once.JobStatus;
import io.claviger.once.Once;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Tests for jobs that succeed once (O1 to O13). */
@SuppressWarnings("MemberName")
abstract class OnceContract extends MinimumTimeContract {
    private static final String KEY = "v42";
    private static final Once.Task<RuntimeException> MUST_NOT_RUN = attempt -> {
        throw new AssertionError(attempt + " has run");
    };

    private Once once(LockClient client) {
        assumeCapability(Capability.KEY_VALUE);
        return client.once(name(), KEY);
    }

    private Attempt begin(Once once) {
        return (Attempt) await(once.begin(take(once.lock())));
    }

    private JobRun run() {
        return JobRuns.of(c).get(name(), KEY).orElseThrow();
    }

    private void failOnce(Once once) {
        backend.settle();
        BlockingCall<Boolean> call = new BlockingCall<>(() -> once.run(attempt -> {
            throw new IOException("the disk is full");
        }));
        advanceUntilDone(call.result);
        assertThat(failure(call.result)).isInstanceOf(IOException.class).hasMessage("the disk is full");
    }

    @Test
    final void O1_aJobRunsOnceForEachKey() {
        Once first = once(a);
        List<String> runs = new CopyOnWriteArrayList<>();
        assertThat(call(() -> first.run(attempt -> runs.add(attempt.key() + " " + attempt.number()))))
                .isTrue();
        assertThat(call(() -> once(b).run(MUST_NOT_RUN))).isFalse();
        assertThat(call(() -> b.once(name(), "v43").run(attempt -> runs.add(attempt.key() + " " + attempt.number()))))
                .isTrue();
        assertThat(runs).containsExactly("v42 1", "v43 1");
        assertFree(c.lock(name()));
    }

    @Test
    final void O1_aCallerWaitsForTheRunningAttemptAndGetsItsResult() {
        Attempt running = begin(once(a));
        BlockingCall<Optional<String>> waiting = blocked(() -> once(b).call(attempt -> "the second"));
        await(running.succeeded(text("the first: ä & =")));
        assertWaiting(waiting.result);
        running.lease().release();
        assertThat(await(waiting.result)).contains("the first: ä & =");
    }

    @Test
    final void O1_namesAndKeysWithSlashesStayApart() {
        assumeCapability(Capability.KEY_VALUE);
        List<Once> jobs = List.of(a.once(name("a/b"), "c"), a.once(name("a"), "b/c"), a.once(name("a"), "b%2Fc"));
        for (Once job : jobs) {
            assertThat(call(() -> job.run(attempt -> {}))).as("%s runs", job).isTrue();
        }
        assertThat(JobRuns.of(b).last(name("a"), 10))
                .extracting(run -> run.name() + " " + run.key())
                .containsExactlyInAnyOrder(name("a/b") + " c", name("a") + " b/c", name("a") + " b%2Fc");
    }

    @Test
    final void O1_withoutRecordsTheJobIsRefusedBeforeItsLock() {
        if (backend.capabilities().contains(Capability.KEY_VALUE)) {
            assertThat(a.once(name(), KEY).key()).isEqualTo(KEY);
        } else {
            assertThatThrownBy(() -> a.once(name(), KEY))
                    .isInstanceOf(UnsupportedOperationException.class)
                    .hasMessage(a.backend().lacks(Capability.KEY_VALUE));
        }
        assertThatThrownBy(() -> a.once(name(), " ")).isInstanceOf(IllegalArgumentException.class);
        assertFree(b.lock(name()));
    }

    @Test
    final void O2_aWaitingCallerTakesOverFromOneThatHasGone() {
        begin(once(a));
        BlockingCall<Optional<String>> waiting = blocked(() -> once(b).call(attempt -> "attempt " + attempt.number()));
        a.close();
        assertThat(await(waiting.result)).contains("attempt 2");
        assertThat(run().state()).isEqualTo(JobRun.State.SUCCEEDED);
    }

    @Test
    final void O2_failuresUseUpTheAttemptsOfAllCallers() {
        failOnce(once(a).withAttempts(2));
        assertThat(run().state()).isEqualTo(JobRun.State.FAILED);
        failOnce(once(b).withAttempts(2));
        Lease lease = take(c.lock(name()));
        assertThat(failure(once(c).withAttempts(2).begin(lease)))
                .isInstanceOf(AttemptsExhaustedException.class)
                .hasMessageContainingAll(name(), KEY, "attempt 2", "failed");
        assertThat(await(once(c).begin(lease)))
                .isInstanceOfSatisfying(
                        Attempt.class, third -> assertThat(third.number()).isEqualTo(3));
    }

    @Test
    final void O2_aSingleAttemptIsNotRepeatedAfterACrash() {
        begin(once(a).withAttempts(1)).lease().release();
        assertThat(failure(once(b).withAttempts(1).begin(take(b.lock(name())))))
                .isInstanceOfSatisfying(
                        AttemptsExhaustedException.class,
                        used -> assertThat(used.run().state()).isEqualTo(JobRun.State.ABANDONED));
    }

    @Test
    final void O3_theAttemptIsRecordedBeforeTheTaskStarts() {
        Once once = once(a);
        List<JobRun> seen = new CopyOnWriteArrayList<>();
        assertThat(call(() -> once.run(attempt -> seen.add(run())))).isTrue();
        assertThat(seen).singleElement().satisfies(run -> {
            assertThat(run.state()).isEqualTo(JobRun.State.RUNNING);
            assertThat(run.attempts()).isEqualTo(1);
            assertThat(run.duration()).isEmpty();
        });
        assertThat(run().duration()).isPresent();
    }

    @Test
    final void O3_aJobThatHasNotStartedUsesNoAttempt() {
        Attempt first = begin(once(a));
        await(first.notStarted());
        assertThat(JobRuns.of(c).get(name(), KEY)).isEmpty();
        first.lease().release();

        Attempt again = begin(once(a));
        await(again.exited(7));
        again.lease().release();
        JobRun failed = run();
        assertThat(failed.attempts()).isEqualTo(1);
        assertThat(failed.exitStatus()).hasValue(7);

        await(begin(once(b)).notStarted());
        assertThat(run()).isEqualTo(failed);
    }

    @Test
    final void O4_aFormerHolderChangesNoRecord() {
        Attempt stale = begin(once(a));
        stale.lease().release();
        assertThat(failure(once(a).begin(stale.lease()))).isInstanceOf(NotHoldingException.class);
        begin(once(b));
        assertThat(failure(stale.succeeded())).isInstanceOf(NotHoldingException.class);
        assertThat(run().state()).isEqualTo(JobRun.State.RUNNING);
        assertThat(run().attempts()).isEqualTo(2);
    }

    @Test
    final void O5_onlyTheRecordsOfPeriodsExpire() {
        Once fixed = once(a);
        assertThat(call(() -> fixed.run(attempt -> {}))).isTrue();
        assertThat(call(() -> a.oncePer(name(), CalendarPeriod.DAY).run(attempt -> {})))
                .isTrue();
        List<Optional<Duration>> left = new ArrayList<>();
        for (Entry record : store(b).entries(".claviger/once/" + name() + "/")) {
            // The first start has no record if its run was faster.
            if (record.key().endsWith("/  ")) {
                assertThat(record.timeLeft().orElseThrow())
                        .as("the start")
                        .isBetween(Duration.ofDays(400), Duration.ofDays(403));
            } else {
                left.add(record.timeLeft());
            }
        }
        assertThat(left).hasSize(3);
        assertThat(left.remove(0).orElseThrow())
                .as("the summary")
                .isBetween(Duration.ofDays(400), Duration.ofDays(403));
        assertThat(left.get(0).orElseThrow())
                .isBetween(Duration.ofDays(34), Duration.ofDays(35).plusSeconds(1));
        assertThat(left.get(1)).isEmpty();
    }

    @Test
    final void O6_aRunIsForgottenOnlyAfterItsAttempt() {
        Attempt running = begin(once(a));
        JobRuns runs = JobRuns.of(b);
        assertThatThrownBy(() -> runs.forget(name(), KEY))
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("is running");
        running.lease().release();
        assertThat(run().state()).isEqualTo(JobRun.State.ABANDONED);
        assertThat(runs.forget(name(), KEY)).isTrue();
        assertThat(runs.forget(name(), KEY)).isFalse();
        assertThat(begin(once(b)).number()).isEqualTo(1);
    }

    @Test
    final void O6_theListHasTheLastRunsOfEachJobAndNoForeignRecord() {
        store(a).put(".claviger/once/" + name("x") + "/mine", text("a user's value"));
        int second = 0;
        for (String key : List.of("c", "a", "b")) {
            Clock clock = Clock.fixed(Instant.ofEpochSecond(++second), ZoneOffset.UTC);
            assertThat(call(() -> a.once(name("x"), key).withClock(clock).run(attempt -> {})))
                    .isTrue();
        }
        assertThat(JobRuns.of(b).last(name(""), 2)).extracting(JobRun::key).containsExactly("b", "a");
        assertThat(failure(a.once(name("x"), "mine").begin(take(a.lock(name("x"))))))
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("forget the run");
    }

    @Test
    final void O11_aScheduledJobIsRunningFailedOkAndOverdue_untilItIsForgotten() {
        assumeCapability(Capability.KEY_VALUE);
        Instant noon = Instant.parse("2026-03-30T12:00:00Z");
        Once job = a.onceAt(name(), noon, noon.plusSeconds(60)).withClock(Clock.fixed(noon, ZoneOffset.UTC));
        Attempt running = begin(job);
        assertThat(statesAt(noon)).containsExactly(JobStatus.State.RUNNING);
        assertThatThrownBy(() -> JobRuns.of(b).forgetAll(name())).hasMessageContaining("is running");
        running.lease().release();
        assertThat(statesAt(noon)).containsExactly(JobStatus.State.FAILED);
        assertThat(call(() -> job.run(attempt -> {}))).isTrue();
        assertThat(statesAt(noon.plusSeconds(89))).containsExactly(JobStatus.State.OK);
        assertThat(JobRuns.of(b).forget(name(), "2026-03-30T12:00Z")).isTrue();
        assertThat(statesAt(noon.plusSeconds(90))).containsExactly(JobStatus.State.OVERDUE);
        assertThat(JobRuns.of(b).forgetAll(name())).isTrue();
        assertThat(statesAt(noon)).isEmpty();
    }

    private List<JobStatus.State> statesAt(Instant time) {
        return JobRuns.of(c).check(time).stream()
                .filter(job -> job.name().equals(name()))
                .map(JobStatus::state)
                .toList();
    }

    @Test
    final void O10_anAttemptKeepsItsLockAfterItsTimeLimit_andRecordsItsFailure() {
        Attempt hung = begin(once(a).withOptions(LockOptions.atMost(lease().dividedBy(20))));
        CompletableFuture<Object> notified = new CompletableFuture<>();
        hung.lease().onLost(notified::complete);
        tryAdvance(10);
        await(notified);
        assertThatThrownBy(hung.lease()::checkpoint).hasMessageContaining("time limit");
        assertThat(run().state()).isEqualTo(JobRun.State.RUNNING);
        await(hung.failed());
        hung.lease().close();
        assertThat(run().state()).isEqualTo(JobRun.State.FAILED);
        assertFree(c.lock(name()));
    }
}
