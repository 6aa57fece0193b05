package io.claviger.internal.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.engine.Rejection;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class ReasonsTest {
    @Test
    void aRefusalCarriesItsReason() throws InterruptedException {
        try (LockClient client = LockClient.connect("local:");
                Lease held = client.semaphore("reasons", 2).acquire()) {
            Throwable refusal = catchThrowable(() -> client.lock(held.name()).tryAcquire());

            assertThat(refusal).isExactlyInstanceOf(RejectedException.class).hasNoCause();
            assertThat(Reasons.has(refusal, Rejection.CAPACITY_MISMATCH)).isTrue();
            assertThat(Reasons.has(refusal, Rejection.TOO_MANY_WAITERS)).isFalse();
            assertThat(ConnectFailure.of(refusal)).isEqualTo(ConnectFailure.OTHER);
        }
    }

    @Test
    void theReasonOfACauseCounts() {
        Throwable wrapped = new CompletionException(ConnectFailure.PASSWORD.attachTo(new RejectedException("refused")));

        assertThat(ConnectFailure.of(wrapped)).isEqualTo(ConnectFailure.PASSWORD);
    }

    @Test
    void theMessageDoesNotCount() {
        assertThat(ConnectFailure.of(new RejectedException("wrong password"))).isEqualTo(ConnectFailure.OTHER);
    }
}
