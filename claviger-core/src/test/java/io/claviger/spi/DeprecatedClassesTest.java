package io.claviger.spi;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.engine.Rejection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Calls the deprecated classes as a backend that was written for 0.1.0 does. */
@SuppressWarnings("deprecation")
class DeprecatedClassesTest {
    @Test
    void theyStillWork() throws Exception {
        AddressOptions options = AddressOptions.parse("lease=20s&token=off", "a table", List.of("lease", "token"));
        assertThat(options.duration("lease")).contains(Duration.ofSeconds(20));
        assertThat(options.flag("token")).contains(false);
        assertThat(Callbacks.join(CompletableFuture.supplyAsync(() -> 7, Callbacks.defaultExecutor())))
                .isEqualTo(7);
        assertThat(Refusals.describe(Rejection.CAPACITY_MISMATCH)).contains("capacity");
        try (LockClient client = LockClient.connect("local:")) {
            Lease lease = client.lock("a").acquire();
            assertThat(LockedRun.<String, RuntimeException>call(lease, Lease::name))
                    .isEqualTo("a");
            String text = lease.handOff(Duration.ofMinutes(1));
            assertThat(HandOffText.decode(text).encode()).isEqualTo(text);
        }
    }
}
