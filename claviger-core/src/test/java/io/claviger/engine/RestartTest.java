package io.claviger.engine;

import static io.claviger.engine.EngineTestBench.SECRET;
import static io.claviger.engine.EngineTestBench.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Command.Urgency;
import io.claviger.engine.Command.Waiting;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the effect of a server's restart on sessions, records and limits. */
class RestartTest {
    private static final long SECOND = 1_000_000_000L;
    private static final Duration TTL = Duration.ofSeconds(10);

    private final EngineTestBench bench = new EngineTestBench();

    private void keep(long session) {
        bench.apply(new Command.OpenSession(session, SessionKind.KEPT, 0, SECRET, "client"));
    }

    private Event.Reply detach(long session, long leaseNanos) {
        return bench.apply(new Command.DetachSession(session, leaseNanos));
    }

    private Event.Reply put(String name, Duration ttl) {
        return bench.apply(new Command.PutRecord(
                Origin.unnumbered(1),
                name,
                Bytes.copyOf(new byte[100]),
                ttl.toNanos(),
                Command.ANY_VERSION,
                Optional.empty()));
    }

    @Test
    void aKeptSessionEndsWithItsLastGrant() {
        keep(1);
        bench.connect(2);
        bench.acquire(1, "a", 10);
        bench.acquire(1, "b", 11);
        bench.acquire(2, "c", 20);
        bench.acquire(1, "c", 12);
        assertThat(detach(1, 0)).isEqualTo(new Event.SessionDetached(1));
        assertThat(bench.machine().claimCount(1)).isEqualTo(2);
        bench.release(2, 10);
        assertThat(bench.machine().sessionCount()).isEqualTo(2);
        bench.restart();
        bench.release(2, 11);
        assertThat(bench.machine().sessionCount()).isEqualTo(1);
        assertThat(detach(1, 0)).isEqualTo(new Event.Rejected(1, Rejection.UNKNOWN_SESSION));
    }

    @Test
    void aDetachedSessionWithOnlyAWaiterEndsWhenItIsDetachedAgain() {
        keep(1);
        bench.connect(2);
        bench.acquire(1, "a", 10);
        bench.acquire(2, "b", 20);
        detach(1, 0);
        bench.acquire(1, "b", 11);
        bench.release(1, 10);
        assertThat(detach(1, 0)).isEqualTo(new Event.SessionDetached(1));
        assertThat(bench.machine().sessionCount()).isEqualTo(1);
    }

    @Test
    void grantsWithoutALeaseGetOne_andOthersKeepTheirs() {
        keep(1);
        bench.acquire(1, "without", 10);
        bench.acquire(1, "with", 11, 1, 1, Duration.ofSeconds(60), Waiting.QUEUE);
        bench.acquire(1, "revoked", 12);
        bench.revoke("revoked", Urgency.WHEN_SAFE);
        detach(1, 5 * SECOND);
        bench.advance(Duration.ofSeconds(5));
        bench.tick();
        assertThat(bench.machine().isHeld(1, key(10))).isFalse();
        assertThat(bench.machine().isHeld(1, key(11))).isTrue();
        assertThat(bench.machine().isInUse("revoked")).isTrue();
    }

    @Test
    void aSessionThatHoldsNothingEndsAtOnce_andSoDoesOneWhoseGrantIsParkedOrKept() {
        keep(1);
        detach(1, 0);
        assertThat(bench.machine().sessionCount()).isZero();
        keep(2);
        bench.acquire(2, "a", 10);
        detach(2, 0);
        bench.apply(new Command.HandOff(Origin.unnumbered(2), key(10), key(90), SECOND));
        assertThat(bench.machine().sessionCount()).isZero();
        keep(3);
        bench.apply(new Command.Acquire(
                Origin.unnumbered(3), "b", key(11), 1, 1, 0, Waiting.QUEUE, Command.Renewing.BY_KEY, "", 60 * SECOND));
        detach(3, 0);
        bench.release(3, 11);
        assertThat(bench.machine().sessionCount()).isZero();
        assertThat(bench.machine().isInUse("b")).isTrue();
    }

    @Test
    void onlyKeptSessionsAreDetached_andTheyCanStillBeEnded() {
        bench.connect(1);
        bench.open(2, TTL);
        assertThat(detach(1, 0)).isEqualTo(new Event.Rejected(1, Rejection.UNKNOWN_SESSION));
        assertThat(detach(2, 0)).isEqualTo(new Event.Rejected(2, Rejection.UNKNOWN_SESSION));
        keep(3);
        bench.acquire(3, "a", 10);
        detach(3, 0);
        bench.end(3);
        assertThat(bench.machine().lockCount()).isZero();
        assertThat(bench.apply(new Command.AttachSession(3, SECRET, 2)))
                .isEqualTo(new Event.Rejected(3, Rejection.UNKNOWN_SESSION));
    }

    @Test
    void S3_K1_tokensAndVersionsContinueAboveTheirFloor_andNeverGoBack() {
        bench.open(1, TTL);
        bench.apply(new Command.RaiseCounters(5_000));
        assertThat(put("a", Duration.ZERO)).isEqualTo(new Event.RecordPut(1, 5_001));
        assertThat(EngineTestBench.token(bench.acquire(1, "a", 10))).isEqualTo(5_001);
        bench.restart();
        bench.apply(new Command.RaiseCounters(4_000));
        assertThat(put("a", Duration.ZERO)).isEqualTo(new Event.RecordPut(1, 5_004));
        assertThat(EngineTestBench.token(bench.acquire(1, "b", 11))).isEqualTo(5_002);
    }

    @Test
    void S3_aLeaseThatExpiresInTheStepOfTheRaise_isFollowedByARaisedToken() {
        bench.open(1, TTL);
        bench.acquire(1, "a", 10, 1, 1, Duration.ofSeconds(1), Waiting.QUEUE);
        bench.acquire(1, "a", 11);
        bench.advance(Duration.ofSeconds(2));
        bench.apply(new Command.RaiseCounters(5_000));
        assertThat(bench.notices())
                .filteredOn(Event.Granted.class::isInstance)
                .extracting(granted -> ((Event.Granted) granted).token())
                .containsExactly(5_001L);
    }

    @Test
    void aFloorCannotUseUpTheTokens() {
        bench.open(1, TTL);
        bench.apply(new Command.RaiseCounters(EngineLimits.MAX_FLOOR + 1));
        assertThat(EngineTestBench.token(bench.acquire(1, "a", 10))).isEqualTo(EngineTestBench.START + 1);
        bench.apply(new Command.RaiseCounters(EngineLimits.MAX_FLOOR));
        assertThat(EngineTestBench.token(bench.acquire(1, "b", 11))).isEqualTo(EngineLimits.MAX_FLOOR + 1);
    }

    @Test
    void recordsMayTakeAsMuchAsTheNewestLimitAllows() {
        bench.open(1, TTL);
        assertThat(put("a", Duration.ZERO)).isInstanceOf(Event.RecordPut.class);
        assertThat(bench.apply(new Command.LimitMemory(-1, Long.MAX_VALUE)))
                .isEqualTo(new Event.MemoryLimited(0, Long.MAX_VALUE));
        assertThat(put("b", Duration.ZERO)).isEqualTo(new Event.Rejected(1, Rejection.TOO_MANY_RECORDS));
        bench.restart();
        assertThat(bench.machine().recordCount()).isEqualTo(1);
        assertThat(bench.machine().limits().recordBytes()).isZero();
        assertThat(bench.apply(new Command.LimitMemory(Long.MAX_VALUE, Long.MAX_VALUE)))
                .isEqualTo(new Event.MemoryLimited(EngineLimits.MAX_RECORD_BYTES, Long.MAX_VALUE));
        assertThat(put("b", Duration.ZERO)).isInstanceOf(Event.RecordPut.class);
    }

    @Test
    void whenTheMemoryIsFull_nothingNewIsTaken_andEverythingCanBeGivenBack() {
        bench.open(1, TTL);
        bench.acquire(1, "a", 10);
        bench.apply(new Command.LimitMemory(0, 0));
        assertThat(bench.acquire(1, "b", 11)).isEqualTo(new Event.Rejected(1, Rejection.NO_MEMORY));
        assertThat(bench.acquire(1, "a", 12)).isEqualTo(new Event.Rejected(1, Rejection.NO_MEMORY));
        assertThat(bench.open(2, TTL)).isEqualTo(new Event.Rejected(2, Rejection.NO_MEMORY));
        assertThat(bench.renew(1, 10)).isInstanceOf(Event.Renewed.class);
        assertThat(bench.release(1, 10)).isInstanceOf(Event.Released.class);
        assertThat(bench.end(1)).isInstanceOf(Event.SessionEnded.class);
    }

    @Test
    void oneAddress_neverGetsMoreMemoryThanItLeavesFree() {
        bench.apply(new Command.LimitMemory(0, 1 << 20));
        open(1, "192.0.2.1");
        open(2, "192.0.2.2");
        open(3, "192.0.2.1");
        int greedy = acquireAsManyAsAllowed(1, 0);
        assertThat(acquireAsManyAsAllowed(3, 100_000)).isZero();
        bench.restart();
        int other = acquireAsManyAsAllowed(2, 200_000);
        assertThat(other).isBetween(greedy / 2 - 2, greedy / 2 + 2);
        bench.end(1);
        assertThat(acquireAsManyAsAllowed(3, 100_000)).isBetween(greedy * 3 / 4 - 2, greedy * 3 / 4 + 2);
    }

    private void open(long session, String address) {
        Command open = new Command.OpenSession(session, SessionKind.CONNECTION, 0, SECRET, "", address);
        assertThat(bench.apply(open)).isInstanceOf(Event.SessionOpened.class);
    }

    private int acquireAsManyAsAllowed(long session, int firstKey) {
        int granted = 0;
        while (bench.acquire(session, "" + (1_000_000 + firstKey + granted), firstKey + granted)
                instanceof Event.Granted) {
            granted++;
        }
        return granted;
    }

    @Test
    void onlyWhatHasReallyExpiredIsDue() {
        assertThat(bench.machine().isAnyDue(Long.MAX_VALUE)).isFalse();
        bench.open(1, TTL);
        bench.advance(Duration.ofSeconds(6));
        bench.renewSession(1);
        assertThat(bench.machine().isAnyDue(12 * SECOND)).isFalse();
        assertThat(bench.machine().nextTickNanos()).isEqualTo(16 * SECOND);
        assertThat(bench.machine().isAnyDue(16 * SECOND)).isTrue();
    }

    /** Queries use the current time, even if the newest command is much older. */
    @Test
    void viewsCountFromTheTimeThatIsShown() {
        bench.open(1, TTL);
        bench.acquire(1, "a", 10);
        bench.machine().setQueryTime(4 * SECOND);
        assertThat(bench.machine().sessions().get(0).leftNanos()).isEqualTo(6 * SECOND);
        bench.machine().setQueryTime(0);
        assertThat(bench.machine().sessions().get(0).leftNanos()).isEqualTo(10 * SECOND);
    }

    @Test
    void aRestoredMachineHasRecords_andNothingElse() {
        bench.open(1, TTL);
        bench.acquire(1, "a", 10, 1, 1, Duration.ofSeconds(70), Waiting.QUEUE);
        long version = ((Event.RecordPut) put("k", TTL)).version();
        put("l", Duration.ZERO);
        LockMachine old = bench.machine();
        assertThat(old.maxLeaseNanos()).isEqualTo(70 * SECOND);
        LockMachine restored = LockMachine.withRecordsOf(old, 5_000, 1);
        restored.checkInvariants();
        assertThat(restored.lastIndex()).isEqualTo(5_000);
        assertThat(restored.lockCount() + restored.sessionCount()).isZero();
        assertThat(restored.record("k")).hasValueSatisfying(record -> {
            assertThat(record.version()).isEqualTo(version);
            assertThat(record.leftNanos()).isEqualTo(TTL.toNanos());
        });
        assertThat(LockMachine.withRecordsOf(old, 0, 1).lastIndex())
                .isEqualTo(Math.max(old.lastIndex(), old.lastToken()));
    }
}
