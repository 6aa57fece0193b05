package io.claviger.server.requests;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class AdaptiveTimeoutTest {
    private static final long SECOND = 1_000_000_000L;

    private final AtomicLong now = new AtomicLong();
    private final AdaptiveTimeout patience = new AdaptiveTimeout(now::get);

    @Test
    void aCallEndsAfterThreeSeconds_alsoIfOthersAreAnsweredQuickly() {
        now.set(2 * SECOND);
        patience.recordReply(now.get() - SECOND / 2);
        assertThat(patience.leftNanos(0)).isEqualTo(SECOND);
    }

    @Test
    void aCallWaitsWhileTheQueueMoves_butTwentySecondsAtMost() {
        now.set(2 * SECOND);
        patience.recordReply(0);
        assertThat(patience.leftNanos(0)).isEqualTo(3 * SECOND);
        now.set(20 * SECOND);
        patience.recordReply(0);
        assertThat(patience.leftNanos(0)).isZero();
    }
}
