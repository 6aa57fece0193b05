package io.claviger.internal.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.UnavailableException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

@SuppressWarnings("MemberName")
class PauseWaitTest {
    private final AtomicLong nanos = new AtomicLong();
    private final PauseWait wait = new PauseWait(nanos::get);

    private static UnavailableException paused(Duration left) {
        return ConnectFailure.PAUSED.attachTo(
                new UnavailableException("paused"), new ConnectDetails(false, "paused", left));
    }

    @Test
    void M3_aJobWaitsForOnlyOnePause() {
        assertThat(wait.retriesAfter(paused(Duration.ofSeconds(30)))).isTrue();
        nanos.set(Duration.ofSeconds(30).toNanos());
        assertThat(wait.retriesAfter(paused(Duration.ofMillis(1)))).isTrue();
        nanos.addAndGet(PauseWait.MARGIN.toNanos());
        assertThat(wait.retriesAfter(paused(Duration.ofSeconds(30)))).isFalse();
    }

    @Test
    void anotherFailureOrAnInterruptEndsTheWait() {
        assertThat(wait.retriesAfter(new UnavailableException("down"))).isFalse();
        assertThat(wait.retriesAfter(paused(Duration.ZERO))).isFalse();
        Thread.currentThread().interrupt();
        assertThat(wait.retriesAfter(paused(Duration.ofSeconds(30)))).isFalse();
        assertThat(Thread.interrupted()).isTrue();
    }
}
