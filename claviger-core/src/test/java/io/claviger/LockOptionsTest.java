package io.claviger;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LockOptionsTest {
    @Test
    void theShortConstructorSetsNoMinimumTime() {
        Duration lease = Duration.ofSeconds(5);
        assertThat(new LockOptions(Optional.of(lease), LockOptions.Renewal.MANUAL, Optional.of("job")))
                .isEqualTo(LockOptions.manualLease(lease).withActor("job"));
    }
}
