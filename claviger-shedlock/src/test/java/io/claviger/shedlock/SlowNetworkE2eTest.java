package io.claviger.shedlock;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.server.ClavigerServer;
import io.claviger.testkit.FaultProxy;
import java.time.Duration;
import java.time.Instant;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A job ends while the timer of {@code lockAtMostFor} is still releasing its lock. */
@Timeout(60)
class SlowNetworkE2eTest {
    @ParameterizedTest
    @CsvSource({"true,true", "true,false", "false,true", "false,false"})
    void theLockIsFreeWhenTheJobHasEnded(boolean parks, boolean extend) throws Exception {
        try (ClavigerServer server = ServerProviderTest.start();
                FaultProxy network = FaultProxy.to(server.fronts().get(0).address());
                LockClient other = LockClient.connect(ServerProviderTest.address(server, ""));
                LockClient node = LockClient.connect(
                        "claviger://localhost:" + network.address().getPort())) {
            assertThat(other.holders("job")).isEmpty();
            network.delay(FaultProxy.Direction.TO_SERVER, Duration.ofMillis(50));
            SimpleLock lock = (parks ? ClavigerLockProvider.untilLockAtMostFor(node) : new ClavigerLockProvider(node))
                    .lock(new LockConfiguration(Instant.now(), "job", Duration.ofMillis(2), Duration.ZERO))
                    .orElseThrow();
            Thread.sleep(15);
            if (extend) {
                assertThat(lock.extend(Duration.ofHours(1), Duration.ZERO)).isEmpty();
            } else {
                lock.unlock();
            }
            assertThat(other.holders("job")).isEmpty();
        }
    }
}
