package io.claviger.client;

import static io.claviger.client.ClientConfigs.localhost;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.fixtures.server.TestServer;
import io.claviger.testkit.FaultProxy;
import io.claviger.testkit.FaultProxy.Direction;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a server that accepts connections, but answers only after the connect timeout. */
@Timeout(SlowServerE2eTest.SECONDS_PER_TEST)
@Tag("full") // waits for a connect timeout
class SlowServerE2eTest {
    static final int SECONDS_PER_TEST = 60;
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
    private static final long SILENT_MILLIS = 3_000;

    @Test
    void isReached() throws InterruptedException {
        try (TestServer server = TestServer.start();
                FaultProxy proxy = FaultProxy.to(server.text())) {
            proxy.hold(Direction.TO_CLIENT);
            RemoteConfig config = RemoteConfig.builder()
                    .servers(List.of(localhost(proxy.address())))
                    .connectTimeout(CONNECT_TIMEOUT)
                    .build();
            CompletableFuture<LockClient> client = CompletableFuture.supplyAsync(config::connect);
            CompletableFuture<RemoteAdmin> admin = CompletableFuture.supplyAsync(config::connectAdmin);
            Thread.sleep(SILENT_MILLIS);
            assertThat(client).isNotDone();
            assertThat(admin).isNotDone();
            proxy.heal();
            client.join().close();
            admin.join().close();
        }
    }
}
