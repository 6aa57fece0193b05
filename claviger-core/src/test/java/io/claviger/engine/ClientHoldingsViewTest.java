package io.claviger.engine;

import static io.claviger.engine.EngineTestBench.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Command.Renewing;
import io.claviger.engine.Command.Waiting;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ClientHoldingsViewTest {
    private static final long MINUTE_NANOS = Duration.ofMinutes(1).toNanos();

    private final EngineTestBench bench = new EngineTestBench();

    @BeforeEach
    void open() {
        open(1, "@a");
        open(2, "@a");
        open(3, "@b");
    }

    private void open(long session, String address) {
        bench.apply(new Command.OpenSession(
                session, SessionKind.TIMED, 5 * MINUTE_NANOS, EngineTestBench.SECRET, "", address));
    }

    private ClientHoldingsView holdings() {
        return bench.machine().holdings();
    }

    private Command.PutRecord put(String key, int length) {
        Command.PutRecord put = new Command.PutRecord(
                Origin.unnumbered(1), key, Bytes.copyOf(new byte[length]), 0, Command.ANY_VERSION, Optional.empty());
        bench.apply(put);
        return put;
    }

    @Test
    void aKeyAndAGuardLeadToTheirSession() {
        long token = EngineTestBench.token(bench.acquire(1, "x", 10));
        bench.acquire(3, "x", 30);
        assertThat(holdings().nameOf(key(30))).isEqualTo("x");
        assertThat(holdings().nameOf(key(99))).isNull();
        assertThat(holdings().sessionOf(key(30))).isEqualTo(3);
        assertThat(holdings().sessionOf(key(99))).isZero();
        assertThat(holdings().sessionOf(new RecordWriteGuard("x", token))).isEqualTo(1);
        assertThat(holdings().sessionOf(new RecordWriteGuard("x", token + 1))).isZero();
        assertThat(holdings().addressOf(3)).isEqualTo("@b");
        assertThat(holdings().addressOf(9)).isEmpty();
    }

    @Test
    void theWaitersOfASessionComeWithTheirWithdrawals() {
        bench.acquire(1, "x", 10);
        bench.acquire(3, "y", 30);
        bench.acquire(3, "x", 31);
        assertThat(holdings().waiters(9)).isEmpty();
        assertThat(holdings().waiters(3))
                .extracting(ClientHoldingsView.Waiter::name)
                .containsExactly("x");
        assertThat(bench.apply(holdings().waiters(3).get(0).withdrawal())).isEqualTo(new Event.Withdrawn(3, key(31)));
    }

    @Test
    void sessionsAndClaimsAreCountedByAddress_alsoAfterARestart() {
        bench.acquire(1, "x", 10);
        bench.acquire(2, "x", 20);
        bench.acquire(3, "y", 30);
        bench.restart();
        assertThat(holdings().sessions("@a")).isEqualTo(2);
        assertThat(holdings().claims("@a")).isEqualTo(2);
        assertThat(holdings().sessions("@b"::equals)).isEqualTo(1);
        assertThat(holdings().claims("@b"::equals)).isEqualTo(1);
        bench.end(1);
        assertThat(holdings().sessions("@a")).isEqualTo(1);
        assertThat(holdings().claims("@a")).isEqualTo(1);
        assertThat(holdings().claims("@unknown")).isZero();
    }

    @Test
    void parkedAndKeptGrantsHaveNoSession() {
        bench.acquire(1, "parked", 10);
        bench.acquire(2, "parked", 20);
        bench.apply(new Command.Acquire(
                Origin.unnumbered(1), "kept", key(11), 1, 1, 0, Waiting.QUEUE, Renewing.BY_SESSION, "", MINUTE_NANOS));
        assertThat(holdings().endsWithRelease(key(10))).isTrue();
        assertThat(holdings().endsWithRelease(key(11))).isFalse();
        assertThat(holdings().endsWithRelease(key(20))).isFalse();
        assertThat(holdings().endsWithRelease(key(99))).isFalse();
        bench.apply(new Command.HandOff(Origin.unnumbered(1), key(10), key(12), MINUTE_NANOS));
        bench.release(1, 11);
        assertThat(holdings().grantsWithoutSession()).isEqualTo(2);
        assertThat(holdings().grantsWithoutSession("kept"::equals)).isEqualTo(1);
        assertThat(holdings().claims("@a")).isEqualTo(1);
    }

    @Test
    void theSumOfAPrefixFollowsWritesAndDeletions() {
        long first = ClientHoldingsView.recordBytes(put("team/1", 100));
        put("zoo/1", 1);
        assertThat(holdings().recordBytes("team/1")).isEqualTo(first);
        assertThat(holdings().recordBytes("team/2")).isZero();
        assertThat(holdings().recordsUnder("team/")).isEqualTo(new RecordUsage(1, first));
        put("t", 1);
        put("other/1", 1);
        put("team/1", 150);
        long second = ClientHoldingsView.recordBytes(put("team/2", 10));
        assertThat(holdings().recordsUnder("team/")).isEqualTo(new RecordUsage(2, first + 50 + second));
        bench.apply(new Command.DeleteRecord(Origin.unnumbered(1), "team/1", Command.ANY_VERSION, Optional.empty()));
        assertThat(holdings().recordsUnder("team/")).isEqualTo(new RecordUsage(1, second));
        holdings().clearPrefixSums();
        assertThat(holdings().recordsUnder("team/")).isEqualTo(new RecordUsage(1, second));
    }

    @Test
    void aFilterAppliesBeforeAPageIsCut() {
        int number = 10;
        for (String name : new String[] {"a1", "b1", "b2", "b2-hidden", "b3", "b4", "c1"}) {
            bench.acquire(1, name, number++);
            put(name, 1);
        }
        assertThat(bench.machine()
                        .searchLocks("b", "b1", name -> !name.endsWith("hidden"), 2, 1, 0)
                        .finish())
                .extracting(LockView::name)
                .containsExactly("b2", "b3");
        assertThat(bench.machine()
                        .searchRecords("b", "b1", name -> !name.endsWith("hidden"), 2)
                        .finish())
                .extracting(RecordView::key)
                .containsExactly("b2", "b3");
    }

    @Test
    void A6_theSessionOfAWriteCountsApart() {
        bench.apply(new Command.OpenSession(
                4,
                SessionKind.TIMED,
                AuxiliarySessionMarker.WRITE_NANOS,
                AuxiliarySessionMarker.secret(4, 1),
                "",
                "@a"));
        assertThat(holdings().writes("@a")).isOne();
        assertThat(holdings().sessions("@a")).isEqualTo(2);
        bench.end(4);
        assertThat(holdings().writes("@a")).isZero();
        assertThat(holdings().sessions("@a")).isEqualTo(2);
    }
}
