package io.claviger.engine;

import static io.claviger.engine.EngineTestBench.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Command.Renewing;
import io.claviger.engine.Command.Urgency;
import io.claviger.engine.Command.Waiting;
import io.claviger.engine.Event.Granted;
import io.claviger.engine.Event.Lost;
import io.claviger.engine.Event.NotGranted;
import io.claviger.engine.Event.NotHeld;
import io.claviger.engine.Event.Rejected;
import io.claviger.engine.Event.Released;
import io.claviger.engine.Event.Reply;
import io.claviger.engine.LockView.ClaimView;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests grants with a minimum time. Session 1 takes the lock for at least 60 s, and session 2 is the next to get it.
 */
class MinimumTimeTest {
    private static final Duration MINIMUM = Duration.ofSeconds(60);

    private final EngineTestBench bench = new EngineTestBench();

    @BeforeEach
    void openSessions() {
        bench.connect(1);
        bench.connect(2);
    }

    @Test
    void S15_aReleasedGrantStaysTakenForTheRest() {
        long token = EngineTestBench.token(acquire(1, 10));
        bench.advance(Duration.ofSeconds(20));
        assertThat(bench.release(1, 10)).isEqualTo(new Released(1, key(10), "a", token));
        assertThat(bench.notices()).isEmpty();
        long left = Duration.ofSeconds(40).toNanos();
        assertThat(holder())
                .isEqualTo(new ClaimView(key(10), 0, "client 1", 1, token, 20, left, false, "", false, true));
        assertFreeAfter(Duration.ofSeconds(40));
    }

    @Test
    void S15_theRestOutlivesTheSession() {
        acquire(1, 10);
        bench.end(1);
        assertFreeAfter(MINIMUM);
    }

    @Test
    void S15_theRestOutlivesALeaseThatExpired() {
        acquire(1, 10, Duration.ofSeconds(5));
        bench.advance(Duration.ofSeconds(5));
        bench.tick();
        assertThat(bench.notices()).singleElement().isInstanceOf(Lost.class);
        assertThat(bench.machine().claimCount(1)).isZero();
        assertFreeAfter(Duration.ofSeconds(55));
    }

    @Test
    void S15_aHolderMayStayLonger() {
        acquire(1, 10);
        bench.advance(Duration.ofSeconds(61));
        bench.release(1, 10);
        assertThat(bench.tryAcquire(2, "a", 20)).isInstanceOf(Granted.class);
    }

    @Test
    void S15_aWaiterIsGrantedWhenTheTimeHasPassed() {
        acquire(1, 10);
        bench.acquire(2, "a", 20);
        bench.release(1, 10);
        assertThat(bench.notices()).isEmpty();
        bench.advance(MINIMUM);
        bench.tick();
        assertThat(bench.grantedKeys()).containsExactly(key(20));
    }

    @Test
    void S15_theTimeCountsFromTheGrantNotFromTheRequest() {
        bench.acquire(2, "a", 20);
        acquire(1, 10);
        bench.advance(Duration.ofSeconds(50));
        bench.release(2, 20);
        assertThat(bench.grantedKeys()).containsExactly(key(10));
        bench.release(1, 10);
        assertFreeAfter(MINIMUM);
    }

    @Test
    void S15_anUnusedGrantIsFreeAtOnceAlsoAfterItsSession() {
        acquire(1, 10);
        assertThat(releaseUnused(1, 10)).isInstanceOf(Released.class);
        assertThat(bench.tryAcquire(2, "a", 20)).isInstanceOf(Granted.class);
        bench.release(2, 20);
        acquire(1, 11);
        bench.end(1);
        assertThat(releaseUnused(2, 11)).isInstanceOf(Released.class);
        assertThat(bench.machine().isInUse("a")).isFalse();
    }

    @Test
    void S15_anAdministratorOverridesTheTime() {
        acquire(1, 10);
        bench.release(1, 10);
        bench.revoke("a", Urgency.WHEN_SAFE);
        assertThat(bench.tryAcquire(2, "a", 20)).isInstanceOf(Granted.class);
        bench.release(2, 20);
        acquire(1, 11);
        bench.revoke("a", Urgency.WHEN_SAFE);
        assertThat(bench.machine().isInUse("a")).isTrue();
        bench.release(1, 11);
        assertThat(bench.machine().isInUse("a")).isFalse();
    }

    @Test
    void S15_theTimeGoesOnThroughAHandOff() {
        acquire(1, 10);
        bench.apply(new Command.HandOff(Origin.unnumbered(1), key(10), key(90), MINIMUM.toNanos()));
        bench.advance(Duration.ofSeconds(20));
        bench.apply(new Command.Adopt(Origin.unnumbered(2), key(90), key(20), 0, Renewing.BY_SESSION, ""));
        bench.release(2, 20);
        assertThat(holder().label()).isEqualTo("client 2");
        assertFreeAfter(Duration.ofSeconds(40));
    }

    @Test
    void S15_aHandOffThatNobodyAdoptsStaysTakenForTheRest() {
        acquire(1, 10);
        bench.apply(new Command.HandOff(
                Origin.unnumbered(1), key(10), key(90), Duration.ofSeconds(1).toNanos()));
        bench.advance(Duration.ofSeconds(1));
        bench.tick();
        assertThat(bench.apply(new Command.Adopt(Origin.unnumbered(2), key(90), key(20), 0, Renewing.BY_KEY, "")))
                .isInstanceOf(NotHeld.class);
        assertFreeAfter(Duration.ofSeconds(59));
    }

    @Test
    void S4_theKeyOfAGrantThatIsKeptHoldsNothing() {
        acquire(1, 10);
        bench.release(1, 10);
        assertThat(bench.release(1, 10)).isInstanceOf(NotHeld.class);
        assertThat(bench.renew(1, 10)).isInstanceOf(NotHeld.class);
        assertThat(acquire(1, 10)).isInstanceOf(NotHeld.class);
        assertThat(bench.machine().isHeld(1, key(10))).isFalse();
        assertFreeAfter(MINIMUM);
    }

    @Test
    void S8_theRetryOfAnAcquireSaysThatTheGrantIsGone() {
        Command acquire = command(new Origin(1, 1, 1, 0), 10, Duration.ofSeconds(5));
        bench.apply(acquire);
        bench.advance(Duration.ofSeconds(5));
        bench.tick();
        assertThat(bench.apply(acquire)).isInstanceOf(NotHeld.class);
    }

    @Test
    void S15_theTimeSurvivesASnapshot() {
        acquire(1, 10);
        acquire(1, 11);
        bench.advance(Duration.ofSeconds(20));
        bench.release(1, 10);
        bench.restart();
        assertThat(holder().label()).isEqualTo("client 1");
        bench.advance(Duration.ofSeconds(40));
        bench.tick();
        assertThat(bench.grantedKeys()).containsExactly(key(11));
        bench.restart();
        bench.release(1, 11);
        assertFreeAfter(MINIMUM);
    }

    @Test
    void S15_thePermitsOfASemaphoreStayTakenToo() {
        bench.apply(new Command.Acquire(
                Origin.unnumbered(1),
                "s",
                key(10),
                2,
                3,
                0,
                Waiting.QUEUE,
                Renewing.BY_SESSION,
                "job",
                MINIMUM.toNanos()));
        bench.release(1, 10);
        assertThat(bench.machine().lock("s", 0).orElseThrow().available()).isEqualTo(1);
    }

    @Test
    void aMinimumTimeHasLimits() {
        Command.Acquire tooLong = new Command.Acquire(
                Origin.unnumbered(1),
                "a",
                key(10),
                1,
                1,
                0,
                Waiting.QUEUE,
                Renewing.BY_SESSION,
                "",
                EngineLimits.MAX_LEASE_NANOS + 1);
        assertThat(bench.apply(tooLong)).isEqualTo(new Rejected(1, Rejection.INVALID_LEASE));
    }

    private void assertFreeAfter(Duration time) {
        bench.advance(time.minusNanos(1));
        bench.tick();
        assertThat(bench.tryAcquire(2, "a", 80)).isInstanceOf(NotGranted.class);
        bench.advance(Duration.ofNanos(1));
        bench.tick();
        assertThat(bench.tryAcquire(2, "a", 81)).isInstanceOf(Granted.class);
    }

    private ClaimView holder() {
        return bench.machine().holders("a", 1).get(0);
    }

    private Reply releaseUnused(long session, long key) {
        return bench.apply(new Command.Release(Origin.unnumbered(session), key(key), true));
    }

    private Reply acquire(long session, long key) {
        return acquire(session, key, Duration.ZERO);
    }

    private Reply acquire(long session, long key, Duration lease) {
        return bench.apply(command(Origin.unnumbered(session), key, lease));
    }

    private static Command.Acquire command(Origin origin, long key, Duration lease) {
        return new Command.Acquire(
                origin, "a", key(key), 1, 1, lease.toNanos(), Waiting.QUEUE, Renewing.BY_KEY, "", MINIMUM.toNanos());
    }
}
