package io.claviger.dynamodb.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.UnavailableException;
import io.claviger.dynamodb.items.LynkItemLayout;
import io.claviger.dynamodb.locks.ScriptedTable.Accident;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests requests for a free lock whose timeout ends while the client itself pauses, or fetches the token. */
class ShortWaitsTest extends VirtualTimeFixture {
    private static final Duration SHORT = Duration.ofMillis(10);

    ShortWaitsTest() {
        super(time -> new LynkItemLayout(time, true));
    }

    private CompletableFuture<Optional<Lease>> waitFor(Duration limit) {
        CompletableFuture<Optional<Lease>> outcome = a.lock("x").acquireAsync(limit);
        pass(limit);
        return outcome;
    }

    @Test
    void S22_aClientDoesNotYieldToOthersForAWholeTimeout() {
        for (int second = 0; second < 20; second++) {
            Lease lease = done(waitFor(SHORT)).orElseThrow();
            passSeconds(1);
            lease.release();
        }
    }

    @Test
    void S22_theBackoffEndsWhenTheTableResponds() {
        tableOfA.expect(Accident.THROTTLED);
        assertThat(a.lock("x").tryAcquireAsync()).isCompletedExceptionally();
        take(a, "x").releaseAsync();
        assertThat(done(waitFor(SHORT))).isPresent();
    }

    @Test
    void S22_aTokenThatIsRefusedIsAFailure() {
        tableOfA.expect(Accident.NONE, Accident.THROTTLED);
        assertThat(failure(waitFor(SHORT)))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("an accident");
        passSeconds(1);
    }

    @Test
    void S22_aTokenThatIsOverdueIsAFailure() {
        tableOfA.expect(Accident.NONE, Accident.HELD_UP);
        assertThat(failure(waitFor(Duration.ofSeconds(4))))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("no response");
        tableOfA.arrive();
    }

    @Test
    void S22_aLostWriteIsNoReasonToYield() {
        take(a, "x").release();
        passSeconds(10);
        tableOfA.expect(ScriptedTable.Accident.LOST);
        CompletableFuture<Optional<Lease>> request = a.lock("x").acquireAsync(Duration.ofMillis(300));
        passSeconds(1);
        assertThat(done(request)).isPresent();
    }

    @Test
    void aBusyClientYieldsAlthoughItsWaitersHaveUsedHalfOfTheirTimeouts() {
        Lease lease = take(a, "x");
        CompletableFuture<Lease> other = b.lock("x").acquireAsync();
        for (int second = 0; second < 20 && !other.isDone(); second++) {
            CompletableFuture<Optional<Lease>> next = a.lock("x").acquireAsync(Duration.ofMillis(1_900));
            passSeconds(1);
            lease.release();
            passSeconds(0.8);
            if (!other.isDone()) {
                lease = done(next).orElseThrow();
            }
        }
        assertThat(other).isCompleted();
    }
}
