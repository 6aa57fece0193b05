package io.claviger.shedlock;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.fixtures.server.TestServer;
import io.claviger.spi.LockBackend;
import io.claviger.test.VirtualTime;
import io.claviger.testkit.FaultProxy;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A job ends while the timer of {@code lockAtMostFor} is still releasing its lock. */
@Timeout(60)
class SlowNetworkE2eTest {
    private static final Duration AT_MOST = Duration.ofHours(1);

    private final VirtualTime time = new VirtualTime();

    @ParameterizedTest
    @CsvSource({"true,true", "true,false", "false,true", "false,false"})
    void theLockIsFreeWhenTheJobHasEnded(boolean parks, boolean extend) throws Exception {
        try (TestServer server = TestServer.start();
                FaultProxy network = FaultProxy.to(server.text());
                LockClient other = LockClient.connect(server.url());
                LockClient node = LockClient.connect(
                        "claviger://localhost:" + network.address().getPort())) {
            assertThat(other.holders("job")).isEmpty();
            LockClient timed = withVirtualTimers(node);
            SimpleLock lock = (parks ? ClavigerLockProvider.untilLockAtMostFor(timed) : new ClavigerLockProvider(timed))
                    .lock(new LockConfiguration(Instant.now(), "job", AT_MOST, Duration.ZERO))
                    .orElseThrow();
            network.hold(FaultProxy.Direction.TO_SERVER);
            time.advance(AT_MOST);
            assertThat(other.holders("job")).as("the release is under way").hasSize(1);
            CompletableFuture<Void> healed = CompletableFuture.runAsync(
                    network::heal, CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS));
            if (extend) {
                assertThat(lock.extend(Duration.ofHours(1), Duration.ZERO)).isEmpty();
            } else {
                lock.unlock();
            }
            assertThat(other.holders("job")).isEmpty();
            healed.join();
        }
    }

    /** Returns the client with another clock for the timers of the provider. */
    private LockClient withVirtualTimers(LockClient client) {
        return LockClient.over((LockBackend) Proxy.newProxyInstance(
                LockBackend.class.getClassLoader(),
                new Class<?>[] {LockBackend.class},
                (self, method, arguments) ->
                        method.getName().equals("time") ? time : method.invoke(client.backend(), arguments)));
    }
}
