package io.claviger.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.AttemptsExhaustedException;
import io.claviger.LockClient;
import io.claviger.once.AmbiguousExtraRunException;
import io.claviger.once.CalendarPeriod;
import io.claviger.once.CronTimetable;
import io.claviger.once.JobRuns;
import io.claviger.once.JobStatus;
import io.claviger.once.Once;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which run a start belongs to if the hosts of a job have different settings, or if it is an extra run. */
class SharedRunsTest {
    private static final LocalDate MONDAY = LocalDate.parse("2026-03-02");

    private final LockClient client = new LocalContract().open();
    private final List<String> warnings = new ArrayList<>();
    private final List<String> ran = new ArrayList<>();

    private static CronTimetable timetable(String zone, LocalTime... times) {
        return new CronTimetable(
                Stream.of(times)
                        .map(time -> new CronTimetable.CronLine(
                                time.getMinute() + " " + time.getHour() + " * * *",
                                following(time),
                                ZoneId.of(zone).getRules()::getOffset))
                        .toList(),
                // As on a host with a TZ that Java cannot read.
                "rule of " + zone);
    }

    private static UnaryOperator<LocalDateTime> following(LocalTime time) {
        return after -> after.with(time).plusDays(after.toLocalTime().isBefore(time) ? 0 : 1);
    }

    private static Instant utc(int day, int hour) {
        return MONDAY.plusDays(day).atTime(hour, 0).toInstant(ZoneOffset.UTC);
    }

    private Once at(Once job, Instant now) {
        return job.withClock(Clock.fixed(now, ZoneOffset.UTC)).withLog((level, text) -> {
            if (level == System.Logger.Level.WARNING) {
                warnings.add(text);
            }
        });
    }

    private Once scheduled(CronTimetable times, Instant now) {
        return at(Once.recurring(client, "job", clock -> times.at(clock.instant())), now);
    }

    private Once atHour(int day, int hour) {
        return scheduled(timetable("UTC", LocalTime.of(hour, 0)), utc(day, hour));
    }

    private Once per(CalendarPeriod period, int day, int hour) {
        return at(client.oncePer("job", period), utc(day, hour));
    }

    private Once daily(int day, int hour) {
        return per(CalendarPeriod.DAY, day, hour);
    }

    private boolean run(Once job) throws InterruptedException {
        return job.run(attempt -> ran.add(attempt.key()));
    }

    private static void fail(Once job) {
        assertThatThrownBy(() -> job.run(attempt -> {
                    throw new ArithmeticException();
                }))
                .isInstanceOf(ArithmeticException.class);
    }

    private JobStatus status(Instant now) {
        return JobRuns.of(client).check("job", now).orElseThrow();
    }

    @ParameterizedTest
    @CsvSource({
        "Europe/Berlin, UTC, 03:00",
        "Asia/Tokyo, Europe/Berlin, 02:30",
        "Europe/London, UTC, 01:30",
        "Asia/Kolkata, America/Los_Angeles, 02:00",
        "Australia/Sydney, America/New_York, 23:00"
    })
    void O9_twoZonesHaveOneRunInEachNightOfAYear(String east, String west, LocalTime time) throws InterruptedException {
        for (LocalDate day : MONDAY.datesUntil(MONDAY.plusYears(1)).toList()) {
            ran.clear();
            for (String zone : List.of(east, west)) {
                CronTimetable times = timetable(zone, time);
                Instant now = times.after(day.atStartOfDay(ZoneId.of(zone)).toInstant());
                run(scheduled(times, now));
            }
            assertThat(ran).as("%s", day).hasSize(1);
        }
        assertThat(warnings).isEmpty();
    }

    @Test
    void O9_aChangeOfTheZoneSkipsNoNight_andIsNotOverdue() throws InterruptedException {
        CronTimetable berlin = timetable("Europe/Berlin", LocalTime.of(3, 0));
        assertThat(run(scheduled(berlin, utc(0, 2)))).isTrue();
        assertThat(run(atHour(0, 3))).isFalse();
        assertThat(status(utc(1, 3)).state()).isEqualTo(JobStatus.State.OK);
        assertThat(status(utc(1, 4)).state()).isEqualTo(JobStatus.State.OVERDUE);
        assertThat(run(atHour(1, 3))).isTrue();
        assertThat(run(scheduled(berlin, utc(2, 2)))).isTrue();
    }

    @Test
    void O9_zonesShareTheirAttempts_andAForgottenRunCountsForNone() throws InterruptedException {
        fail(scheduled(timetable("Europe/Berlin", LocalTime.of(3, 0)), utc(0, 2))
                .withAttempts(1));
        assertThatThrownBy(() -> run(atHour(0, 3).withAttempts(1))).isInstanceOf(AttemptsExhaustedException.class);
        JobRuns.of(client).forget("job", "2026-03-02T02:00Z");
        run(atHour(0, 3).withAttempts(1));
        assertThat(ran).containsExactly("2026-03-02T03:00Z");
    }

    @Test
    void O9_aPeriodThatComesFirstSharesItsRunFromTheSecondDayOn() throws InterruptedException {
        for (int day = 0; day < 4; day++) {
            assertThat(run(daily(day, 1))).isTrue();
            assertThat(run(atHour(day, 3))).isEqualTo(day == 0);
            assertThat(run(atHour(day, 3))).isFalse();
            assertThat(status(utc(day, 12)).isHealthy()).isTrue();
            assertThat(status(utc(day, 12)).warnings()).isEmpty();
        }
    }

    @Test
    void O9_aChangeFromAPeriodSkipsNoTime_evenAfterAFailure() throws InterruptedException {
        CronTimetable twice = timetable("UTC", LocalTime.of(3, 0), LocalTime.of(15, 0));
        run(daily(0, 1));
        fail(scheduled(twice, utc(0, 3)));
        assertThat(run(scheduled(twice, utc(0, 15)))).isTrue();
    }

    @Test
    void O9_otherSchedulesRun_andWarnWhileTheyAlternate() throws InterruptedException {
        for (int day = 0; day < 2; day++) {
            assertThat(run(atHour(day, 3))).isTrue();
            assertThat(status(utc(day, 3)).warnings()).isEmpty();
            assertThat(run(atHour(day, 4))).isTrue();
        }
        assertThat(status(utc(1, 5)).warnings()).singleElement().asString().contains("'0 3 * * *'", "'0 4 * * *'");
        run(atHour(2, 3));
        assertThat(status(utc(2, 5)).warnings()).isEmpty();
    }

    @Test
    void O9_aDayAndAWeekAlternateToo() throws InterruptedException {
        for (int day : IntStream.range(0, 16).toArray()) {
            run(daily(day, 3));
            run(per(CalendarPeriod.WEEK, day, 4));
        }
        assertThat(status(utc(15, 5)).warnings()).singleElement().asString().contains("'day'", "'week'");
    }

    @Test
    void O23_anExtraRunRepeatsAFailedOrMissedPeriod_andLeavesTheCurrentOneItsRun() throws InterruptedException {
        fail(daily(0, 22));
        run(daily(1, 9).again());
        run(daily(1, 22));
        run(daily(3, 9).again());
        assertThat(status(utc(3, 10)).state()).isEqualTo(JobStatus.State.OK);
        run(daily(3, 22));
        assertThat(ran).containsExactly("2026-03-02", "2026-03-03", "2026-03-04", "2026-03-05");
    }

    @ParameterizedTest
    @CsvSource({"HOUR, 0, 1, 2026-03-02T00Z", "DAY, 1, 0, 2026-03-02", "WEEK, 7, 0, 2026-W10", "MONTH, 31, 0, 2026-03"})
    void O23_anExtraRunAfterASuccessIsRefused_untilTheCurrentPeriodHasItsRun(
            CalendarPeriod period, int day, int hour, String key) throws InterruptedException {
        assertThat(run(per(period, 0, 0).again())).isTrue();
        assertThatThrownBy(() -> run(per(period, day, hour).again()))
                .isInstanceOfSatisfying(
                        AmbiguousExtraRunException.class,
                        refusal -> assertThat(refusal.previousKey()).isEqualTo(key));
        assertThat(run(per(period, day, hour))).isTrue();
        assertThat(run(per(period, day, hour).again())).isTrue();
    }

    @Test
    void O29_anAbandonedRunStopsCountingAfterItsTimeToKeep_andThenExpires() throws InterruptedException {
        Once job = at(client.once("job", "a").keptFor(Duration.ofHours(1)), utc(0, 0));
        try (var lease = job.lock().acquire()) {
            job.begin(lease).join();
            assertThat(status(utc(0, 2)).state()).isEqualTo(JobStatus.State.RUNNING);
        }
        assertThat(status(utc(0, 0)).state()).isEqualTo(JobStatus.State.FAILED);
        assertThat(client.keyValues().get(".claviger/once/job/a").orElseThrow().timeLeft())
                .isEmpty();
        assertThat(JobRuns.of(client).check(utc(0, 2))).isEmpty();
        assertThat(client.keyValues().get(".claviger/once/job/a").orElseThrow().timeLeft())
                .contains(Duration.ofHours(1));
    }

    @Test
    void O9_aChangeFromAWeekToADayIsNoAlternation() throws InterruptedException {
        for (int day : List.of(0, 7, 14)) {
            run(per(CalendarPeriod.WEEK, day, 3));
        }
        for (int day = 15; day < 24; day++) {
            run(daily(day, 3));
            assertThat(status(utc(day, 4)).warnings()).isEmpty();
        }
    }

    @Test
    void O9_aChangeFromAScheduleToAWeekSkipsNoRun() throws InterruptedException {
        run(atHour(1, 3));
        assertThat(run(per(CalendarPeriod.WEEK, 6, 3))).isTrue();
    }

    @Test
    void O23_anExtraRunWithOtherSettingsRepeatsTheNewestRun() throws InterruptedException {
        CronTimetable west = timetable("America/Los_Angeles", LocalTime.of(22, 0));
        run(scheduled(west, utc(0, 6)));
        run(scheduled(timetable("UTC", LocalTime.of(22, 0)), utc(0, 23)).again());
        run(daily(1, 1).again());
        run(scheduled(west, utc(1, 6)));
        assertThat(ran)
                .containsExactly("2026-03-02T06:00Z", "2026-03-02T06:00Z", "2026-03-02T06:00Z", "2026-03-03T06:00Z");
    }
}
