package io.claviger.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.AttemptsExhaustedException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.fixtures.Seed;
import io.claviger.internal.failure.ConnectFailure;
import io.claviger.kv.PutOptions;
import io.claviger.kv.Value;
import io.claviger.once.Attempt;
import io.claviger.once.CalendarPeriod;
import io.claviger.once.CronTimetable;
import io.claviger.once.JobPause;
import io.claviger.once.JobRun;
import io.claviger.once.JobRuns;
import io.claviger.once.JobStartRecorder;
import io.claviger.once.JobStatus;
import io.claviger.once.JobStatus.State;
import io.claviger.once.Once;
import io.claviger.once.OutageRetryPolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests what the check learns from starts, mutes and tolerances, and the limits of its records, in virtual time. */
class JobStartsTest {
    private static final Instant MONDAY = Instant.parse("2026-03-30T18:30:00Z");
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Once.Task<RuntimeException> NOTHING = attempt -> {};

    private final LocalContract space = new LocalContract();
    private final LockClient client = space.open();
    private final JobRuns runs = JobRuns.of(client);
    private final List<String> warnings = new ArrayList<>();

    private static Instant day(int number) {
        return MONDAY.plus(Duration.ofDays(number));
    }

    private static CronTimetable daily(int hour) {
        CronTimetable.CronLine line = new CronTimetable.CronLine(
                "30 " + hour + " * * *",
                time -> {
                    LocalDateTime today = time.toLocalDate().atTime(hour, 30);
                    return today.isAfter(time) ? today : today.plusDays(1);
                },
                time -> ZoneOffset.UTC);
        return new CronTimetable(List.of(line), "UTC");
    }

    private Once at(Once job, Instant now) {
        return job.withClock(Clock.fixed(now, ZoneId.of("Europe/Berlin"))).withLog((level, text) -> {
            if (level == System.Logger.Level.WARNING) {
                warnings.add(text);
            }
        });
    }

    private Once cron(int hour, Instant now) {
        return at(Once.recurring(client, "job", clock -> daily(hour).at(now)), now);
    }

    private Once nightly(Instant now) {
        return cron(18, now);
    }

    private static void fail(Once job) throws InterruptedException {
        try (Lease lease = job.lock().acquire()) {
            ((Attempt) job.begin(lease).join()).exited(7).join();
        }
    }

    private JobStatus status(Instant now) {
        assertThat(runs.check(now)).hasSize(1);
        assertThat(runs.check("job", now).orElseThrow())
                .hasToString(runs.check(now).get(0).toString());
        return runs.check(now).get(0);
    }

    private void put(String key, String value) {
        client.keyValues().put(".claviger/once/" + key, Value.text(value), PutOptions.timeToLive(Duration.ofDays(9)));
    }

    @Test
    void O19_aCommandThatCannotStartHasFailed_untilItsKeyRuns() throws InterruptedException {
        nightly(day(0)).run(NOTHING);
        for (int night = 1; night <= 3; night++) {
            JobStartRecorder.of(nightly(day(night))).failed("not found", 127).join();
            assertThat(status(day(night).plus(HOUR)).state()).isEqualTo(State.FAILED);
        }
        assertThat(status(day(3)).failure().orElseThrow())
                .matches("the command could not start on .*: not found .127.");
        assertThat(status(day(4).plus(HOUR)).state()).isEqualTo(State.OVERDUE);
        assertThat(runs.last("", 9)).hasSize(1);
        nightly(day(3).plus(HOUR)).run(NOTHING);
        assertThat(status(day(3).plus(HOUR)).state()).isEqualTo(State.OK);
        assertThat(status(day(3).plus(HOUR)).failedStart()).isEmpty();
    }

    @Test
    void O19_aHostThatCannotStartTheCommandIsShownBesideTheSuccessOfAnother() throws InterruptedException {
        nightly(MONDAY).run(NOTHING);
        JobStartRecorder.of(nightly(MONDAY.plusSeconds(1)))
                .failed("not found", 127)
                .join();
        assertThat(status(MONDAY.plus(HOUR)).state()).isEqualTo(State.OK);
        assertThat(status(MONDAY.plus(HOUR)).failedStart()).isPresent();
    }

    @Test
    void O19_aNewJobThatNeverGetsItsLockIsOverdue_andStaysSo() {
        JobStartRecorder.of(nightly(MONDAY)).begun().join();
        assertThat(status(MONDAY.plusSeconds(299)).state()).isEqualTo(State.RUNNING);
        assertThat(status(MONDAY.plusSeconds(300)).overdueSince()).contains(MONDAY);
        JobStartRecorder.of(nightly(day(1))).begun().join();
        assertThat(status(day(1)).state()).isEqualTo(State.OVERDUE);
        assertThat(status(day(1)).hasRun()).isFalse();
        space.advance(Duration.ofDays(402));
        assertThat(runs.check(day(402))).isEmpty();
    }

    @Test
    void O19_aDeclaredScheduleIsDueAtItsNextTime_andADeclarationEndsNoAlert() throws InterruptedException {
        JobStartRecorder.of(nightly(MONDAY.plus(HOUR))).declared().join();
        assertThat(status(day(1)).state()).isEqualTo(State.OK);
        JobStartRecorder.of(nightly(day(1).plus(HOUR))).declared().join();
        assertThat(status(day(1).plus(HOUR)).overdueSince()).contains(day(1));
        nightly(day(2)).run(NOTHING);
        JobStartRecorder.of(nightly(day(3).plus(HOUR))).declared().join();
        assertThat(status(day(3).plus(HOUR)).overdueSince()).contains(day(3));
    }

    @Test
    void O19_theNewestScheduleReplacesTheEarlierOne_alsoAfterARollback() throws InterruptedException {
        nightly(MONDAY).run(NOTHING);
        JobStartRecorder.of(cron(22, MONDAY.plus(HOUR.multipliedBy(5))))
                .declared()
                .join();
        assertThat(status(day(1).plus(HOUR)).state()).isEqualTo(State.OK);
        assertThat(status(day(1).plus(HOUR)).schedules()).containsExactly("30 22 * * *");
        JobStartRecorder.of(nightly(MONDAY.plus(HOUR.multipliedBy(6))))
                .declared()
                .join();
        assertThat(status(day(1).plus(HOUR)).state()).isEqualTo(State.OVERDUE);
    }

    @Test
    void O19_aJobThatBecomesUnwatchedLeavesNoStart() throws InterruptedException {
        nightly(day(0)).run(NOTHING);
        nightly(day(1)).unwatched().run(NOTHING);
        space.advance(Duration.ofDays(40));
        assertThat(runs.check(day(40))).isEmpty();
    }

    @Test
    void O11_aSuccessUnderTheDueKeyCounts_ifItsCallerHasNamedThatKey() throws InterruptedException {
        nightly(MONDAY).run(NOTHING);
        Instant late = day(1).plus(HOUR);
        at(client.once("job", "2026-03-31T12:00Z"), late).run(NOTHING);
        at(client.once("job", "2026-04-01T18:30Z"), late).run(NOTHING);
        assertThat(status(late).state()).isEqualTo(State.OVERDUE);
        at(client.once("job", "2026-03-31T18:30Z"), late).run(NOTHING);
        assertThat(status(late).state()).isEqualTo(State.OK);
        assertThat(status(late).lastSuccess()).contains(late);
        assertThat(status(day(3).plus(HOUR)).overdueSince()).contains(day(3));
    }

    @Test
    void O11_soDoesASuccessUnderTheKeyOfAPeriod() throws InterruptedException {
        at(client.oncePer("job", CalendarPeriod.DAY), MONDAY).run(NOTHING);
        assertThat(status(day(2)).state()).isEqualTo(State.OVERDUE);
        at(client.once("job", "2026-03-31"), day(2)).run(NOTHING);
        assertThat(status(day(2)).state()).isEqualTo(State.OK);
        assertThat(status(day(3)).overdueSince()).contains(Instant.parse("2026-04-01T22:00:00Z"));
    }

    @Test
    void O20_onlyAStartAfterTheToleranceAndTheRunWarns_andItChangesNoState() throws InterruptedException {
        nightly(MONDAY).run(attempt -> space.advance(HOUR));
        nightly(MONDAY.plusSeconds(1)).run(NOTHING);
        nightly(MONDAY.plusSeconds(3_000)).run(NOTHING);
        nightly(MONDAY.plusSeconds(5_000)).withTolerance(HOUR.multipliedBy(2)).run(NOTHING);
        assertThat(warnings).isEmpty();
        nightly(MONDAY.plusSeconds(5_000)).run(NOTHING);
        nightly(day(1).minusSeconds(10)).run(NOTHING);
        assertThat(warnings).hasSize(2).allMatch(text -> text.contains("has succeeded for 2026-03-30 18:30 UTC"));
        assertThat(warnings.get(1)).contains("'30 18 * * *' in UTC is 2026-03-31 18:30 UTC, in 10s");
        assertThat(status(day(1)).state()).isEqualTo(State.OK);
        assertThat(status(day(1)).idleStarts().map(JobStatus.IdleStarts::count)).contains(2);
        nightly(day(1)).run(NOTHING);
        assertThat(status(day(1)).idleStarts()).isEmpty();
    }

    @Test
    void O21_aStartOutlastsAnHour_orUntilItsNextTime_butNoWrongPassword() {
        assertThat(lastTry(new OutageRetryPolicy(Optional.of(Duration.ofDays(1))), 0))
                .isBetween(3_590L, 3_599L);
        assertThat(lastTry(new OutageRetryPolicy(Optional.of(Duration.ofDays(1))), 7_200))
                .isBetween(10_790L, 10_799L);
        assertThat(lastTry(new OutageRetryPolicy(Optional.of(Duration.ofMinutes(5))), 0))
                .isBetween(290L, 299L);
        assertThat(OutageRetryPolicy.isTransient(new UnavailableException("refused")))
                .isTrue();
        assertThat(OutageRetryPolicy.isTransient(new RejectedException("wrong password")))
                .isFalse();
        assertThat(OutageRetryPolicy.isTransient(
                        ConnectFailure.UNTRUSTED_CERTIFICATE.attachTo(new UnavailableException("one node"))))
                .isFalse();
    }

    private static long lastTry(OutageRetryPolicy outage, int firstSecond) {
        Duration time = Duration.ofSeconds(firstSecond);
        for (Optional<Duration> pause = outage.nextBackoff(time); pause.isPresent(); pause = outage.nextBackoff(time)) {
            time = time.plus(pause.get());
        }
        return time.toSeconds();
    }

    @Test
    void O3_anAttemptThatCouldNotBeTakenBackDoesNotCountForItsCaller() throws InterruptedException {
        Once job = nightly(MONDAY).withAttempts(1);
        Lease lost = job.lock().acquire();
        Attempt attempt = (Attempt) job.begin(lost).join();
        lost.close();
        assertThat(attempt.notStarted()).isCompletedExceptionally();
        assertThatThrownBy(() -> nightly(MONDAY).withAttempts(1).run(NOTHING))
                .isInstanceOf(AttemptsExhaustedException.class);
        Lease crashed = job.lock().acquire();
        assertThat(((Attempt) job.begin(crashed).join()).number()).isEqualTo(1);
        crashed.close();
        assertThatThrownBy(() -> job.run(NOTHING)).isInstanceOf(AttemptsExhaustedException.class);
    }

    @Test
    void O22_aMuteEndsAtItsTimeOrOnRequest_andKeepsTheHistory() throws InterruptedException {
        assertThat(runs.mute("job", HOUR, MONDAY)).isFalse();
        nightly(MONDAY).run(NOTHING);
        assertThat(runs.mute("job", Duration.ofDays(3), MONDAY)).isTrue();
        fail(nightly(day(1)));
        assertThat(status(day(1)).state()).isEqualTo(State.FAILED);
        assertThat(status(day(2).plus(HOUR)).needsAttention()).isFalse();
        assertThat(status(day(2)).lastSuccess()).contains(MONDAY);
        assertThat(status(day(3)).isCritical()).isTrue();
        runs.mute("job", Duration.ZERO, day(1));
        assertThat(status(day(1)).isCritical()).isTrue();
        runs.mute("job", HOUR, day(1));
        runs.forgetAll("job");
        assertThat(client.keyValues().list("").entries()).isEmpty();
    }

    @Test
    void O23_anExtraRunLeavesASuccessAsItIs_andOtherwiseCounts() throws InterruptedException {
        Once job = nightly(MONDAY).withAttempts(1);
        fail(job);
        assertThat(job.again().run(NOTHING)).isTrue();
        JobRun success = runs.get("job", job.key()).orElseThrow();
        assertThat(success.state()).isEqualTo(JobRun.State.SUCCEEDED);
        assertThat(job.again().run(attempt -> {
                    assertThat(client.holders("job")).hasSize(1);
                    assertThat(runs.get("job", job.key())).contains(success);
                }))
                .isTrue();
        fail(job.again());
        assertThat(runs.get("job", job.key())).contains(success);
        assertThat(status(MONDAY).state()).isEqualTo(State.OK);
    }

    @Test
    void O24_aToleranceDelaysTheAlarm_andCoversAClockThatIsBehind() throws InterruptedException {
        nightly(MONDAY).withTolerance(HOUR).run(NOTHING);
        assertThat(status(day(1).plusSeconds(3_599)).state()).isEqualTo(State.OK);
        assertThat(status(day(1).plus(HOUR)).overdueSince()).contains(day(1));
        assertThat(daily(18).at(day(1).minusSeconds(60), Optional.of(HOUR)).start())
                .isEqualTo(day(1));
        assertThat(daily(18).at(day(1).minusSeconds(61), Optional.of(HOUR)).start())
                .isEqualTo(MONDAY);
        assertThat(daily(18)
                        .at(day(1).minusSeconds(9), Optional.of(Duration.ofDays(1)))
                        .start())
                .isEqualTo(MONDAY);
        assertThatThrownBy(() -> nightly(MONDAY).withTolerance(Duration.ZERO)).hasMessageContaining("above 0");
        assertThatThrownBy(() -> client.once("job", "v1").withTolerance(HOUR)).hasMessageContaining("never due");
    }

    @Test
    void O24_oneFailedRunOfAFrequentJobIsNotCritical() throws InterruptedException {
        List<Boolean> critical = new ArrayList<>();
        for (char outcome : "+-+!!+--".toCharArray()) {
            Instant now = MONDAY.plusSeconds(300L * critical.size());
            Once job = at(client.onceAt("job", now, now.plusSeconds(300)), now);
            switch (outcome) {
                case '+' -> job.run(NOTHING);
                case '-' -> fail(job);
                default -> JobStartRecorder.of(job).failed("not found", 127).join();
            }
            assertThat(status(now).needsAttention()).isEqualTo(outcome != '+');
            critical.add(status(now).isCritical());
        }
        assertThat(critical).containsExactly(false, false, false, false, true, false, false, true);
    }

    @Test
    void O19_aStartAndAMuteOfTheFirstFormatAreRead() throws IOException {
        put(
                "job/  ",
                Files.readString(Path.of("src/test/resources/job-start-1.txt")).strip());
        put(
                "job/.item/check/   ",
                Files.readString(Path.of("src/test/resources/job-mute-1.txt")).strip());
        JobStatus job = status(MONDAY.plus(HOUR));
        assertThat(job.failure())
                .contains("the command could not start on web ä: command not found: './report.sh' (127)");
        assertThat(job.idleStarts())
                .contains(new JobStatus.IdleStarts(2, "web2", Instant.ofEpochMilli(1_774_900_000_000L)));
        assertThat(job.mutedUntil()).contains(day(2));
        assertThat(status(day(2)).overdueSince()).contains(day(1));
    }

    @Test
    void O53_O54_pausesAndAStoppedRunOfTheFirstFormatAreRead() throws IOException {
        put(
                "job/v1",
                Files.readString(Path.of("src/test/resources/job-stopped-1.txt"))
                        .strip());
        put(
                "job/.item/check/     ",
                Files.readString(Path.of("src/test/resources/job-pause-1.txt")).strip());
        JobStatus job = status(day(1));
        assertThat(job.lastRun()).extracting(JobRun::stopped, JobRun::attempts).containsExactly(true, 2);
        assertThat(job.pauses())
                .extracting(JobPause::text)
                .containsExactly(
                        "paused until 2026-04-01T18:30Z by ada@ops: new disk",
                        "paused on web ä until 2026-04-02T18:30Z by bob@ops");
        assertThat(status(day(2)).pauses()).hasSize(1);
    }

    @Test
    @ExtendWith(Seed.class)
    void O18_noValueOfAFieldChangesAnotherJob_orIsKeptBeyondItsLimit() throws InterruptedException {
        nightly(MONDAY).run(NOTHING);
        List<String> fields =
                List.of("state=running attempts=1 token=1 host=h key=k started_ms=1774895400000 duration_ms=1 status=1"
                        .concat(" schedule=day zone=UTC scheduled_ms=1 next_ms=2 due_ms=3 deadline_ms=4 max_attempts=3")
                        .concat(" error=e idle=1 idle_host=h idle_ms=1 until_ms=1 result=AA")
                        .split(" ", -1));
        List<String> odd = List.of(
                "",
                "-1",
                "0",
                "" + Long.MAX_VALUE,
                "" + Long.MIN_VALUE,
                "" + (1L << 48),
                "" + -(1L << 48),
                "%",
                "" + Integer.MAX_VALUE,
                "x".repeat(3_000),
                "%1B%5B2J",
                "failed",
                "succeeded",
                "hour");
        List<String> keys =
                List.of("  ", ".item/check/  ", ".item/check/   ", "2026-03-30", "2026-03-30T18:30Z", "9999-W52");
        Random random = new Random(Seed.VALUE);
        for (int round = 0; round < 400; round++) {
            String value = Stream.concat(
                            Stream.of("format=1"),
                            fields.stream()
                                    .map(field -> random.nextInt(8) > 0
                                            ? field
                                            : field.replaceFirst("=.*", "=") + odd.get(random.nextInt(odd.size()))))
                    .collect(Collectors.joining("&"));
            String key = ".claviger/once/" + List.of("a/", "job/x/", " /").get(random.nextInt(3))
                    + keys.get(random.nextInt(keys.size()));
            client.keyValues()
                    .put(
                            key,
                            Value.text(value),
                            random.nextBoolean() ? PutOptions.DEFAULT : PutOptions.timeToLive(HOUR));
            List<JobStatus> jobs = runs.check(MONDAY);
            assertThat(jobs).anyMatch(job -> job.toString().equals("JobStatus[job, ok]"));
            for (JobStatus job : jobs) {
                String kept = job.failure() + job.lastRun().host() + job.idleStarts() + job.isCritical();
                assertThat(kept.length()).isLessThan(1_300);
                assertThat(job.occurrence().toString().length()).isLessThan(2_600);
            }
        }
    }
}
