package io.claviger.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.DistributedLock;
import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.RejectedException;
import io.claviger.kv.PutOptions;
import io.claviger.kv.Value;
import io.claviger.once.Attempt;
import io.claviger.once.CalendarPeriod;
import io.claviger.once.JobRun;
import io.claviger.once.JobRuns;
import io.claviger.once.JobStatus;
import io.claviger.once.JobStatus.State;
import io.claviger.once.Once;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests scheduled jobs, their time limits and their check in virtual time. */
class JobCheckTest {
    private static final Instant MONDAY = Instant.parse("2026-03-30T18:30:00Z");
    private static final Once.Task<RuntimeException> NOTHING = attempt -> {};

    private final LocalContract space = new LocalContract();
    private final LockClient client = space.open();
    private final JobRuns runs = JobRuns.of(client);
    private final List<String> log = new ArrayList<>();

    private static Instant day(int number) {
        return MONDAY.plus(Duration.ofDays(number));
    }

    private Once at(Once job, Instant now, String zone) {
        return job.withClock(Clock.fixed(now, ZoneId.of(zone))).withLog((level, text) -> log.add(level + " " + text));
    }

    private Once nightly(int number, Instant now) {
        return at(client.onceAt("job", day(number), day(number + 1)), now, "UTC");
    }

    private Once daily(String name, int number, String zone) {
        return at(client.oncePer(name, CalendarPeriod.DAY), day(number), zone);
    }

    private JobStatus status(Instant now) {
        assertThat(runs.check(now)).hasSize(1);
        assertThat(runs.check(now).get(0).state())
                .isEqualTo(runs.check("job", now).orElseThrow().state());
        return runs.check(now).get(0);
    }

    private void runOfOldClient(String key, String state, Instant started) {
        client.keyValues()
                .put(
                        ".claviger/once/job/" + key,
                        Value.text("format=1&attempts=1&host=old&token=1&state=" + state + "&started_ms="
                                + started.toEpochMilli()),
                        PutOptions.timeToLive(Duration.ofDays(35)));
    }

    @Test
    void O7_hostsWhoseClocksDifferShareARun_andASkippedCallIsLogged() throws InterruptedException {
        assertThat(nightly(0, MONDAY.minusSeconds(40)).run(NOTHING)).isTrue();
        assertThat(nightly(0, MONDAY.plusSeconds(40_000)).run(NOTHING)).isFalse();
        assertThat(log).singleElement().asString().startsWith("DEBUG").contains("'2026-03-30T18:30Z'");
        assertThat(client.onceAt("job", MONDAY.plusMillis(7_300), day(1)).key()).isEqualTo("2026-03-30T18:30:07Z");
        assertThatThrownBy(() -> client.onceAt("job", MONDAY, MONDAY)).hasMessageContaining("'next'");
    }

    @Test
    void O8_aCallerGivesUpAtTheNextScheduledTime_unlessItsRunHasSucceeded() throws Exception {
        assertThat(nightly(0, day(1).minusSeconds(9)).waitLimit()).contains(Duration.ofSeconds(9));
        assertThat(nightly(0, day(5)).waitLimit()).contains(Duration.ofDays(1));
        try (LockClient real = LockClient.connect("local:" + UUID.randomUUID())) {
            Once job = at(real.onceAt("job", day(0), day(1)), day(1).minusMillis(1), "UTC");
            Attempt hung = (Attempt) job.begin(job.lock().acquire()).join();
            assertThatThrownBy(() -> job.run(NOTHING))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("next run is due");
            hung.succeeded().join();
            assertThat(job.run(NOTHING)).isFalse();
        }
    }

    @Test
    void O9_anotherScheduleWarns_butNotAnotherZone() throws InterruptedException {
        daily("job", 0, "UTC").run(NOTHING);
        daily("job", 1, "Etc/UTC").run(NOTHING);
        assertThat(log).isEmpty();
        daily("job", 2, "Europe/London").run(NOTHING);
        nightly(3, day(3)).run(NOTHING);
        nightly(4, day(4)).run(NOTHING);
        assertThat(log)
                .hasSize(1)
                .allMatch(line -> line.startsWith("WARNING") && line.contains("'day' in Europe/London"));
    }

    @Test
    void O9_thePeriodOfAnOldClientWarnsToo() throws InterruptedException {
        runOfOldClient("2026-03-30", "succeeded", MONDAY);
        nightly(0, MONDAY.plusSeconds(1)).run(NOTHING);
        assertThat(log).singleElement().asString().contains("its last run on old had 'day'");
    }

    @Test
    void O10_theLimitInterruptsAndFailsATask_whoseLockStaysUntilItReturns() throws InterruptedException {
        Once job = nightly(0, MONDAY)
                .withOptions(LockOptions.lease(Duration.ofMinutes(1)).withAtMost(Duration.ofHours(2)));
        assertThatThrownBy(() -> job.run(attempt -> {
                    space.advance(Duration.ofMinutes(119));
                    assertThat(Thread.interrupted()).isFalse();
                    space.advance(Duration.ofHours(1));
                    assertThat(Thread.interrupted()).isTrue();
                    assertThat(client.lock("job").tryAcquire()).isEmpty();
                    assertThat(status(MONDAY.plus(Duration.ofHours(3))).state()).isEqualTo(State.OVERDUE);
                }))
                .isInstanceOfSatisfying(
                        LeaseLostException.class,
                        lost -> assertThat(lost.isTimeLimit()).isTrue());
        assertThat(status(MONDAY).lastRun().state()).isEqualTo(JobRun.State.FAILED);
        assertThat(job.run(NOTHING)).isTrue();
    }

    @Test
    void O10_everyKindOfLockHasTheLimit_whichAReleaseEnds() {
        LockOptions limit = LockOptions.atMost(Duration.ofSeconds(5)).withActor("me");
        for (DistributedLock lock : List.of(
                client.semaphore("a", 1, limit),
                client.readWriteLock("b", limit).writeLock(),
                client.pool("c", List.of("gpu"), limit).asLock())) {
            List<Object> losses = new ArrayList<>();
            try (Lease quick = lock.tryAcquire().orElseThrow()) {
                quick.onLost(losses::add);
            }
            Lease slow = lock.acquireAsync().join();
            slow.onLost(losses::add);
            space.advance(Duration.ofMinutes(1));
            assertThat(losses).hasSize(1);
            assertThat(slow.isValid()).isFalse();
            assertThat(client.holders(slow.name())).hasSize(1);
            assertThatThrownBy(slow::release).isInstanceOf(LeaseLostException.class);
            assertThat(lock.tryAcquire()).isPresent();
        }
    }

    @Test
    void O11_neitherALateRepetitionNorAWrongClockBecomesTheNewestRun() throws InterruptedException {
        nightly(900, day(900)).run(NOTHING);
        nightly(5, day(5)).run(NOTHING);
        nightly(1, day(5).plusSeconds(60)).run(NOTHING);
        assertThat(status(day(6).plusSeconds(299)).state()).isEqualTo(State.OK);
        assertThat(status(day(6).plusSeconds(300)).overdueSince()).contains(day(6));
    }

    @Test
    void O11_aDayIsOverdueAtTheEndOfTheNextOne_alsoWithDaylightSaving() throws InterruptedException {
        daily("job", -2, "Europe/Berlin").run(NOTHING);
        Instant midnight = Instant.parse("2026-03-29T22:00:00Z");
        assertThat(status(midnight.minusSeconds(1)).state()).isEqualTo(State.OK);
        assertThat(status(midnight).state()).isEqualTo(State.OVERDUE);
    }

    @Test
    void O11_onlyWatchedPeriodicJobsAreListed_alsoIfTheirRecordsInterleave() throws InterruptedException {
        for (String name : List.of("a", "a/1", "a/2026-03-30", "a b", "report/7")) {
            daily(name, 0, "UTC").run(NOTHING);
        }
        daily("a", 1, "UTC").run(NOTHING);
        daily("report/7", 1, "UTC").unwatched().run(NOTHING);
        client.once("migrate", "2026-03-30").run(NOTHING);
        assertThat(runs.check(day(2))).extracting(JobStatus::name).containsExactly("a b", "a/1", "a/2026-03-30", "a");
        runs.forgetAll("a");
        space.advance(Duration.ofDays(40));
        assertThat(runs.check(day(40))).extracting(JobStatus::name).containsExactly("a b", "a/1", "a/2026-03-30");
    }

    @Test
    void O12_theRunsOfOldClientsCount() throws InterruptedException {
        runOfOldClient("2026-03-29", "succeeded", day(-1));
        assertThat(status(day(0)).state()).isEqualTo(State.OK);
        assertThat(status(day(1)).state()).isEqualTo(State.OVERDUE);
        daily("job", 0, "UTC").run(NOTHING);
        runOfOldClient("2026-03-31", "succeeded", day(1));
        runOfOldClient("2026-04-01", "failed", day(2));
        assertThat(status(day(2)).state()).isEqualTo(State.FAILED);
        assertThat(status(day(2)).lastSuccess()).contains(day(1));
    }

    @Test
    void O12_aDamagedSummaryIsReplaced_andAnAttemptThatHasNotStartedLeavesNoTrace() throws InterruptedException {
        client.keyValues().put(".claviger/once/job/ ", Value.text("%"));
        nightly(0, day(0)).run(NOTHING);
        Once next = nightly(1, day(1));
        ((Attempt) next.begin(next.lock().acquire()).join()).notStarted().join();
        runs.forget("job", "2026-03-30T18:30Z");
        assertThat(status(day(1)).lastRun().key()).isEqualTo("2026-03-30T18:30Z");
    }

    @Test
    void O13_aJobStaysOverdueAfterItsRunsHaveExpired() throws InterruptedException {
        at(client.onceAt("job", MONDAY, MONDAY.plusSeconds(60)), MONDAY, "UTC").run(NOTHING);
        space.advance(Duration.ofHours(23));
        assertThat(runs.last("", 9)).hasSize(1);
        space.advance(Duration.ofHours(2));
        assertThat(runs.last("", 9)).isEmpty();
        space.advance(Duration.ofDays(398));
        assertThat(status(day(399)).state()).isEqualTo(State.OVERDUE);
        assertThat(status(day(399)).lastSuccess()).contains(MONDAY);
        space.advance(Duration.ofDays(2));
        assertThat(runs.check(day(401))).isEmpty();
    }

    @Test
    void O13_aSummaryOfTheFirstFormatIsRead() throws IOException {
        String fixture = Files.readString(Path.of("src/test/resources/job-summary-1.txt"));
        client.keyValues().put(".claviger/once/job/ ", Value.text(fixture.strip()));
        assertThat(status(day(1)).state()).isEqualTo(State.FAILED);
        assertThat(status(day(1)).lastRun().host()).isEqualTo("web ä");
        assertThat(status(day(3)).lastSuccess()).contains(Instant.parse("2026-03-30T03:00:01.5Z"));
        assertThat(status(day(3)).overdueSince()).contains(Instant.parse("2026-04-02T00:00:00Z"));
    }

    @Test
    void O11_aJobThatAlwaysRunsAndNeverSucceedsHasFailed() throws InterruptedException {
        List<State> states = new ArrayList<>();
        for (int number = 0; number < 5; number++) {
            Once job = nightly(number, day(number));
            try (Lease lease = job.lock().acquire()) {
                Attempt attempt = (Attempt) job.begin(lease).join();
                states.add(status(day(number)).state());
                attempt.exited(number == 3 ? 0 : 124).join();
            }
        }
        assertThat(states).containsExactly(State.RUNNING, State.RUNNING, State.FAILED, State.FAILED, State.RUNNING);
    }

    @Test
    void O9_aTimeBetweenTwoScheduledTimesWarns() throws InterruptedException {
        nightly(0, MONDAY).run(NOTHING);
        at(client.onceAt("job", MONDAY.plusSeconds(137), day(1).plusSeconds(137)), MONDAY, "UTC")
                .run(NOTHING);
        assertThat(log).singleElement().asString().contains("18:32:17Z", "may run twice");
    }

    @Test
    void O36_aReasonOfTheFirstFormatIsRead() throws IOException {
        String fixture = Files.readString(Path.of("src/test/resources/job-run-1-reason.txt"));
        client.keyValues().put(".claviger/once/job/v1", Value.text(fixture.strip()));
        assertThat(runs.check("job", MONDAY).flatMap(JobStatus::reason))
                .contains("gzip: Bücher & co: No space left on device");
    }

    @Test
    void O36_aReasonHasTheMessageOnlyOnRequest_andOutlastsItsRun() {
        Once.Task<RuntimeException> failing = attempt -> {
            throw new IllegalStateException("no report", new IOException("disk full"));
        };
        assertThatThrownBy(() -> nightly(0, MONDAY).run(failing)).hasMessage("no report");
        assertThat(status(MONDAY).reason()).contains("java.lang.IllegalStateException");
        assertThatThrownBy(() -> nightly(0, MONDAY)
                        .recordingErrorMessages()
                        .withAttempts(2)
                        .run(failing))
                .hasMessage("no report");
        space.advance(Duration.ofDays(99));
        assertThat(status(day(99)).failure().orElseThrow())
                .endsWith(": java.lang.IllegalStateException: no report; caused by java.io.IOException: disk full");
    }
}
