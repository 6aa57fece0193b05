package io.claviger.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.LockClient;
import io.claviger.once.Attempt;
import io.claviger.once.CalendarPeriod;
import io.claviger.once.Once;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests which run a start belongs to if its scheduler fires early, or reports another planned time. */
class InexactStartsTest {
    private static final Instant MIDNIGHT = Instant.parse("2026-03-31T00:00:00Z");
    private static final Instant EARLY = MIDNIGHT.minusMillis(50);
    private static final Instant YESTERDAY = MIDNIGHT.minus(Duration.ofDays(1));
    private static final Instant TOMORROW = MIDNIGHT.plus(Duration.ofDays(1));
    private static final Instant LATE = MIDNIGHT.plusSeconds(600);

    private final LockClient client = new LocalContract().open();
    private final List<String> keys = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();

    private Once at(Once job, Instant now) {
        return job.withClock(Clock.fixed(now, ZoneOffset.UTC)).withLog((level, text) -> {
            if (level == System.Logger.Level.WARNING) {
                warnings.add(text);
            }
        });
    }

    private Once daily(Instant now) {
        return at(client.oncePer("job", CalendarPeriod.DAY), now);
    }

    private Once fired(Instant time) {
        return at(client.onceAt("job", time, TOMORROW), time);
    }

    private boolean run(Once job) throws InterruptedException {
        return job.run(attempt -> keys.add(attempt.key()));
    }

    private static void fail(Once job) {
        assertThatThrownBy(() -> job.run(attempt -> {
                    throw new IllegalStateException("declined");
                }))
                .hasMessage("declined");
    }

    @Test
    void O45_anEarlyStartWaitsForItsPeriod() throws InterruptedException {
        run(daily(YESTERDAY));
        long called = System.nanoTime();
        assertThat(daily(EARLY).call(attempt -> {
                    assertThat(Duration.ofNanos(System.nanoTime() - called))
                            .isGreaterThanOrEqualTo(Duration.ofMillis(50));
                    return attempt.key();
                }))
                .contains("2026-03-31");
        assertThat(run(daily(EARLY))).isFalse();
        assertThat(run(daily(MIDNIGHT))).isFalse();
    }

    @Test
    void O45_anEarlyStartRunsAfterAPeriodWithoutAttemptsLeft() throws InterruptedException {
        fail(daily(YESTERDAY).withAttempts(1));
        run(daily(EARLY).withAttempts(1));
        assertThat(keys).containsExactly("2026-03-31");
    }

    @Test
    void O45_aScheduleInTheLastSecondReturnsThereAfterAnExtraCall() throws InterruptedException {
        run(daily(YESTERDAY.plus(Duration.ofHours(10))));
        assertThat(run(daily(MIDNIGHT.minusMillis(995)))).isFalse();
        assertThat(run(daily(TOMORROW.minusMillis(995)))).isTrue();
        assertThat(keys).containsExactly("2026-03-30", "2026-03-31");
    }

    @Test
    void O45_aJobForTheLastSecondsOfAPeriodStaysThere_onAllHosts() throws InterruptedException {
        run(daily(MIDNIGHT.minusSeconds(2)));
        run(daily(EARLY));
        assertThat(keys).containsExactly("2026-03-30");
    }

    @Test
    void O45_anEarlierCallAndAFixedKeyKeepTheirPeriod() throws InterruptedException {
        run(daily(YESTERDAY));
        run(daily(MIDNIGHT.minusMillis(5_001)));
        run(daily(EARLY).withCurrentKey());
        assertThat(keys).containsExactly("2026-03-30");
    }

    @Test
    void O46_aMisfiredStartGetsTheResultOfItsRun_andSaysSo() throws InterruptedException {
        fired(MIDNIGHT).call(Attempt::key);
        assertThat(run(fired(MIDNIGHT))).isFalse();
        assertThat(warnings).isEmpty();

        assertThat(fired(LATE).call(Attempt::key)).contains("2026-03-31T00:00Z");
        assertThat(warnings).singleElement().asString().contains("T00:00Z", "T00:10Z", "does nothing", "again()");
    }

    @Test
    void O46_aMisfiredStartTakesOverFromAFailure_andAStandByThenDoesNothing() throws InterruptedException {
        fail(fired(MIDNIGHT));
        run(fired(LATE));
        run(fired(MIDNIGHT));
        assertThat(keys).containsExactly("2026-03-31T00:10Z");
    }

    @Test
    void O46_extraRuns_oldTimes_andUnwatchedJobsStillRun() throws InterruptedException {
        run(fired(MIDNIGHT));
        assertThat(run(fired(LATE).again())).isTrue();
        assertThat(run(at(client.onceAt("job", YESTERDAY, TOMORROW), LATE))).isTrue();
        assertThat(run(fired(LATE.plusSeconds(1)).unwatched())).isTrue();
    }
}
