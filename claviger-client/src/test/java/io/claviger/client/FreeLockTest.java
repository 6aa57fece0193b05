package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.ClavigerException;
import io.claviger.IndeterminateException;
import io.claviger.Lease;
import io.claviger.LockOptions;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a grant whose response is lost or late does not make its lock look taken. */
@ParameterizedClass
@ValueSource(booleans = {false, true})
class FreeLockTest extends VirtualFixture {
    private final LockOptions options;

    FreeLockTest(boolean hasMinimumTime) {
        options = hasMinimumTime ? LockOptions.atLeast(Duration.ofHours(1)) : LockOptions.DEFAULT;
    }

    @ParameterizedTest
    @ValueSource(ints = {7, 17, 60})
    void S22_theLockOfAFailedTryIsFreeAfterTheOutage(int seconds) {
        a.lose(false, true);
        CompletableFuture<Optional<Lease>> lost = a.locks.lock("x", options).tryAcquireAsync();
        network.settle();
        assertTaken(b, "x");
        a.refuse(true);
        a.cut();
        passSeconds(seconds);
        assertThat(failure(lost)).isInstanceOf(ClavigerException.class);

        a.lose(false, false);
        a.refuse(false);
        passSeconds(5);
        assertFree(b, "x");
    }

    @Test
    void S22_aWaitWhoseGrantExpiresBeforeItsResponseArrivesFails() {
        LockOptions lease = LockOptions.manualLease(Duration.ofMillis(200));
        a.holdUp(true);
        CompletableFuture<Optional<Lease>> late = a.locks
                .lock("x", options.atLeast().map(lease::withAtLeast).orElse(lease))
                .acquireAsync(Duration.ofSeconds(1));
        passSeconds(1.2);
        a.holdUp(false);

        assertThat(failure(late)).isInstanceOf(IndeterminateException.class);
        assertFree(b, "x");
    }
}
