package io.claviger.engine;

import static io.claviger.engine.EngineTestBench.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Command.Urgency;
import io.claviger.engine.Command.Waiting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that an observer sees every grant and its end, with the reason. */
class EngineObserverTest {
    private static final Duration TTL = Duration.ofSeconds(15);

    private final EngineTestBench bench = new EngineTestBench();
    private final List<String> seen = new ArrayList<>();

    private final class Recorder implements EngineObserver {
        @Override
        public void granted(long waitedNanos) {
            seen.add("granted after " + waitedNanos / 1_000_000 + " ms");
        }

        @Override
        public void ended(EndedGrant grant) {
            seen.add(grant.name() + " of " + grant.label() + ": " + grant.cause() + " after "
                    + grant.heldNanos() / 1_000_000 + " ms");
        }

        @Override
        public void sessionExpired(String label, int claims) {
            seen.add(label + " expired with " + claims);
        }
    }

    @BeforeEach
    void observe() {
        bench.machine().observe(new Recorder());
        bench.connect(1);
        bench.connect(2);
    }

    @Test
    void aReleasePassesTheLockToAWaiter() {
        bench.acquire(1, "a", 10);
        bench.advance(Duration.ofMillis(1_900));
        bench.acquire(2, "a", 20);
        bench.advance(Duration.ofMillis(250));
        bench.release(1, 10);
        assertThat(seen)
                .containsExactly("granted after 0 ms", "a of client 1: RELEASED after 2150 ms", "granted after 250 ms");
    }

    @Test
    void aWaiterThatLeavesIsNoEndedGrant() {
        bench.acquire(1, "a", 10);
        bench.acquire(2, "a", 20);
        bench.withdraw(2, 20);
        bench.end(2);
        assertThat(seen).containsExactly("granted after 0 ms");
    }

    @Test
    void theEndOfASessionEndsItsGrants() {
        bench.open(3, TTL);
        bench.acquire(1, "a", 10);
        bench.acquire(3, "b", 30);
        bench.end(1);
        bench.advance(TTL);
        bench.tick();
        assertThat(seen.subList(2, seen.size()))
                .containsExactly(
                        "a of client 1: SESSION_CLOSED after 0 ms",
                        "client 3 expired with 1",
                        "b of client 3: SESSION_EXPIRED after 15000 ms");
    }

    @Test
    void aCommandAfterAnExpiryHasItsOwnReason() {
        bench.acquire(1, "a", 10, 1, 1, Duration.ofSeconds(5), Waiting.QUEUE);
        bench.acquire(2, "b", 20);
        bench.advance(Duration.ofSeconds(6));
        bench.release(2, 20);
        assertThat(seen.subList(2, seen.size()))
                .containsExactly("a of client 1: LEASE_EXPIRED after 6000 ms", "b of client 2: RELEASED after 6000 ms");
    }

    @Test
    void aRevokedGrantEndsWhenItsHolderConfirms() {
        bench.acquire(1, "a", 10);
        bench.acquire(1, "b", 11);
        bench.revoke("a", Urgency.WHEN_SAFE);
        bench.revoke("b", Urgency.NOW);
        assertThat(seen).last().isEqualTo("b of client 1: REVOKED after 0 ms");
        bench.advance(Duration.ofSeconds(3));
        bench.release(1, 10);
        assertThat(seen).last().isEqualTo("a of client 1: REVOKED after 3000 ms");
    }

    @Test
    void aHandOffEndsOneGrantAndBeginsAnother() {
        bench.acquire(1, "a", 10);
        bench.apply(new Command.HandOff(Origin.unnumbered(1), key(10), key(90), TTL.toNanos()));
        bench.apply(new Command.Adopt(Origin.unnumbered(2), key(90), key(20), 0, Command.Renewing.BY_SESSION, ""));
        assertThat(seen)
                .containsExactly("granted after 0 ms", "a of client 1: HANDED_OFF after 0 ms", "granted after 0 ms");
    }

    @Test
    void aGrantWithAMinimumTimeEndsOnceForItsHolder() {
        long minimum = Duration.ofSeconds(60).toNanos();
        bench.apply(new Command.Acquire(
                Origin.unnumbered(1), "a", key(10), 1, 1, 0, Waiting.QUEUE, Command.Renewing.BY_SESSION, "", minimum));
        bench.advance(Duration.ofSeconds(2));
        bench.release(1, 10);
        bench.advance(Duration.ofSeconds(60));
        bench.tick();
        assertThat(seen).containsExactly("granted after 0 ms", "a of client 1: RELEASED after 2000 ms");
        assertThat(bench.machine().lockCount()).isZero();
    }

    @Test
    void aRenewedGrantHasHeldSinceItsBeginning() {
        bench.acquire(1, "a", 10, 1, 1, Duration.ofSeconds(60), Waiting.QUEUE);
        bench.advance(Duration.ofSeconds(40));
        bench.renew(1, 10);
        bench.advance(Duration.ofSeconds(40));
        bench.release(1, 10);
        assertThat(seen).last().isEqualTo("a of client 1: RELEASED after 80000 ms");
    }
}
