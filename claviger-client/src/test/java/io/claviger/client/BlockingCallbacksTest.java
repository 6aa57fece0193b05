package io.claviger.client;

import static io.claviger.client.ClientConfigs.localhost;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.fixtures.server.TestServer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests callbacks that block or throw. They must never run in the thread that transfers the data of all clients. */
@Timeout(60)
class BlockingCallbacksTest {
    private static final long PATIENCE_SECONDS = 20;

    private final TestServer server = TestServer.start();

    @AfterEach
    void close() {
        server.close();
    }

    private LockClient client() {
        return config().build().connect();
    }

    private RemoteConfig.Builder config() {
        return RemoteConfig.builder().servers(List.of(localhost(server.text())));
    }

    private void assertMayBlock(Function<Lease, CompletableFuture<?>> call) throws Exception {
        LockClient client = client();
        Lease lease = client.lock("a").acquire();
        boolean taken = call.apply(lease)
                .handle((value, failure) -> client.lock("b").tryAcquire().isPresent())
                .get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        assertThat(taken).isTrue();
        client.close();
    }

    @Test
    void aStageOfARelease_mayBlock() throws Exception {
        assertMayBlock(Lease::releaseAsync);
    }

    @Test
    void aStageOfARenewal_mayBlock() throws Exception {
        assertMayBlock(Lease::renewAsync);
    }

    @Test
    void aStageOfAHandOff_mayBlock() throws Exception {
        assertMayBlock(lease -> lease.handOffAsync(Duration.ofSeconds(10)));
    }

    @Test
    void S7_anExecutorThatThrows_keepsNobodyFromBeingTold() throws Exception {
        LockClient client = config().executor(task -> {
                    throw new IllegalStateException("of the user's");
                })
                .build()
                .connect();
        CountDownLatch told = new CountDownLatch(2);
        client.lock("a").acquireAsync().get(PATIENCE_SECONDS, TimeUnit.SECONDS).onLost(reason -> told.countDown());
        client.lock("b").acquireAsync().get(PATIENCE_SECONDS, TimeUnit.SECONDS).onLost(reason -> told.countDown());
        client.close();
        assertThat(told.await(PATIENCE_SECONDS, TimeUnit.SECONDS)).isTrue();
    }
}
