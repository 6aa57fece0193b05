package io.claviger.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockListener;
import io.claviger.LockOptions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that each call that renews reaches the backend, through each class that wraps a lease. */
class RenewalCallsTest {
    private static final LockOptions MANUAL = LockOptions.manualLease(Duration.ofSeconds(10));
    private static final Duration SHORTER = Duration.ofSeconds(9);

    private final LocalContract locks = new LocalContract();

    enum Kind {
        PLAIN,
        WITH_LISTENER,
        WITH_TIME_LIMIT,
        OF_POOL;

        Optional<? extends Lease> tryAcquire(LockClient client) {
            return switch (this) {
                case PLAIN -> client.lock("a", MANUAL).tryAcquire();
                case WITH_LISTENER ->
                    client.withListener(request -> new LockListener.Use() {})
                            .lock("a", MANUAL)
                            .tryAcquire();
                case WITH_TIME_LIMIT ->
                    client.lock("a", MANUAL.withAtMost(Duration.ofHours(1))).tryAcquire();
                case OF_POOL -> client.pool("a", List.of("only"), MANUAL).tryAcquire();
            };
        }
    }

    @ParameterizedTest
    @EnumSource
    void S6_eachCallRestartsTheLease(Kind kind) {
        List<Consumer<Lease>> calls = List.of(
                Lease::renew,
                lease -> lease.renewAsync().join(),
                lease -> lease.renew(SHORTER),
                lease -> lease.renewAsync(SHORTER).join());
        Lease lease = kind.tryAcquire(locks.open()).orElseThrow();
        LockClient other = locks.open();
        locks.advance(Duration.ofSeconds(6));
        for (Consumer<Lease> call : calls) {
            call.accept(lease);
            locks.advance(Duration.ofSeconds(6));
            assertThat(kind.tryAcquire(other))
                    .as("after call %d", calls.indexOf(call))
                    .isEmpty();
            assertThat(lease.isValid()).isTrue();
        }
    }
}
