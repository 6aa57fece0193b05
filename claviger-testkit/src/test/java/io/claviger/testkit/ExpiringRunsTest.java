package io.claviger.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.kv.Entry;
import io.claviger.once.Attempt;
import io.claviger.once.CalendarPeriod;
import io.claviger.once.JobRun;
import io.claviger.once.JobRuns;
import io.claviger.once.JobStartRecorder;
import io.claviger.once.JobStatus;
import io.claviger.once.OldRuns;
import io.claviger.once.Once;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the runs with keys of the caller that expire or are forgotten in bulk, in virtual time. */
class ExpiringRunsTest {
    private static final Instant MONDAY = Instant.parse("2026-03-30T12:00:00Z");
    private static final Duration DAY = Duration.ofDays(1);
    private static final Once.Task<RuntimeException> NOTHING = attempt -> {};

    private final LocalContract space = new LocalContract();
    private final LockClient client = space.open();
    private final JobRuns runs = JobRuns.of(client);

    private static Instant day(int number) {
        return MONDAY.plus(Duration.ofDays(number));
    }

    private Once keyed(String name, String key, int day) {
        return client.once(name, key).withClock(Clock.fixed(day(day), ZoneOffset.UTC));
    }

    private Once daily(String name, int day) {
        return client.oncePer(name, CalendarPeriod.DAY).withClock(Clock.fixed(day(day), ZoneOffset.UTC));
    }

    private static Attempt begin(Once job) {
        return (Attempt) job.begin(job.lock().tryAcquire().orElseThrow()).join();
    }

    private static void fail(Once job) {
        Attempt attempt = begin(job);
        attempt.failed().join();
        attempt.lease().close();
    }

    @Test
    void O29_theTimeCountsFromTheEnd_andAnExpiredKeyRunsAgain() throws InterruptedException {
        Once job = keyed("invoice/7", "7", 0).keptFor(DAY);
        job.run(attempt -> space.advance(DAY.multipliedBy(3)));
        space.advance(DAY.minusSeconds(1));
        assertThat(job.run(NOTHING)).isFalse();
        space.advance(Duration.ofSeconds(2));
        assertThat(job.run(NOTHING)).isTrue();
    }

    @Test
    void O29_aFailedRunExpires_alsoAfterAnAttemptThatDidNotStart() {
        fail(keyed("job", "k", 0).keptFor(DAY));
        Attempt unstarted = begin(keyed("job", "k", 0));
        unstarted.notStarted().join();
        assertThat(runs.get("job", "k")).map(JobRun::state).contains(JobRun.State.FAILED);
        space.advance(DAY.plusSeconds(1));
        assertThat(runs.get("job", "k")).isEmpty();
    }

    @Test
    void O29_aKeyThatLooksLikeADayMakesNoPeriodicJob() throws InterruptedException {
        keyed("export", "2026-03-30", 0).keptFor(DAY.multipliedBy(90)).run(NOTHING);
        assertThat(runs.check(day(9))).isEmpty();
        assertThat(runs.check("export", day(9))).map(JobStatus::state).contains(JobStatus.State.OK);
    }

    @Test
    void O29_theRunOfAPeriodicJobDoesNotExpireEarly_andStaysWatched() throws InterruptedException {
        fail(daily("nightly", 0));
        keyed("nightly", "2026-03-30", 0).keptFor(Duration.ofSeconds(1)).run(NOTHING);
        space.advance(Duration.ofSeconds(2));
        assertThat(daily("nightly", 0).run(NOTHING)).isFalse();
        keyed("nightly", "2026-03-31", 1).keptFor(Duration.ofSeconds(1)).run(NOTHING);
        space.advance(Duration.ofSeconds(2));
        assertThat(daily("nightly", 1).run(NOTHING)).isFalse();
        assertThat(runs.check(day(2))).extracting(JobStatus::state).containsExactly(JobStatus.State.OK);
    }

    @Test
    void O29_aNumberThatBeginsWithAYearIsNoPeriod() throws InterruptedException {
        daily("invoice", 0).run(NOTHING);
        keyed("invoice", "2026-0042", 0).keptFor(DAY).run(NOTHING);
        space.advance(DAY.multipliedBy(2));
        assertThat(keyed("invoice", "2026-0042", 2).run(NOTHING)).isTrue();
    }

    @Test
    void O29_aFailedStartDoesNotOutlastTheRunThatFollowedIt() throws InterruptedException {
        JobStartRecorder.of(keyed("a/kept", "k", 0).keptFor(DAY))
                .failed("not found", 127)
                .join();
        keyed("a/kept", "k", 1).keptFor(DAY).run(NOTHING);
        JobStartRecorder.of(keyed("a/old", "k", 0)).failed("not found", 127).join();
        keyed("a/old", "k", 1).run(NOTHING);
        space.advance(DAY.plusSeconds(1));
        assertThat(runs.endedBefore("a/old", day(2)).forget(done -> {})).isEqualTo(1);
        assertThat(runs.checkKeyed(day(3), job -> true)).isEmpty();
    }

    @Test
    void O29_aTimeOutOfRangeAndAPeriodicJobAreRefused() {
        assertThatThrownBy(() -> keyed("job", "k", 0).keptFor(Duration.ZERO)).hasMessageContaining("from 1ms");
        assertThatThrownBy(() -> keyed("job", "k", 0).keptFor(Duration.ofDays(36_501)))
                .hasMessageContaining("36500d");
        assertThatThrownBy(() -> daily("job", 0).keptFor(DAY)).hasMessageContaining("periodic");
        assertThatThrownBy(() -> runs.endedBefore(" ", MONDAY)).hasMessageContaining("prefix is empty");
    }

    @Test
    void O29_forgettingSparesPeriodicRunningChangedNewAndOtherRuns() throws InterruptedException {
        keyed("i/old", "k", 0).run(NOTHING);
        keyed("i/kept", "k", 0).keptFor(DAY).run(NOTHING);
        fail(keyed("i/failed", "k", 0));
        begin(keyed("i/abandoned", "k", 0)).lease().close();
        fail(keyed("i/changed", "k", 0));
        keyed("i/new", "k", 5).run(NOTHING);
        keyed("i", "other", 0).run(NOTHING);
        keyed("i/nightly", "2026-03-29", 0).run(NOTHING);
        daily("i/nightly", 0).run(NOTHING);
        daily("i/unwatched", 0).unwatched().run(NOTHING);
        try (Lease running = begin(keyed("i/running", "k", 0)).lease()) {
            OldRuns old = runs.endedBefore("i/", day(4));
            assertThat(old.count()).isEqualTo(5);
            keyed("i/changed", "k", 0).run(NOTHING);
            assertThat(old.forget(done -> {})).isEqualTo(4);
            assertThat(runs.last("", 9))
                    .extracting(JobRun::name)
                    .containsExactly(
                            "i", "i/changed", "i/new", "i/nightly", "i/nightly", running.name(), "i/unwatched");
        }
    }

    @Test
    void O29_forgettingReportsItsProgress() throws InterruptedException {
        for (int id = 0; id < 450; id++) {
            keyed("invoice", "" + id, 0).run(NOTHING);
        }
        List<Integer> progress = new ArrayList<>();
        runs.endedBefore("inv", day(1)).forget(progress::add);
        assertThat(progress).hasSizeGreaterThan(1).isSorted().endsWith(450);
        assertThat(client.keyValues().entries(".claviger/"))
                .extracting(Entry::key)
                .isEmpty();
    }

    @Test
    void O11_aDayThatIsRepeatedByItsKeyKeepsTheToleranceOfItsJob() throws InterruptedException {
        daily("nightly", 0).withTolerance(DAY.multipliedBy(2)).run(NOTHING);
        keyed("nightly", "2026-03-31", 2).run(NOTHING);
        assertThat(runs.check(day(2)).get(0).occurrence().orElseThrow().due())
                .isEqualTo(Instant.parse("2026-04-04T00:00:00Z"));
    }
}
