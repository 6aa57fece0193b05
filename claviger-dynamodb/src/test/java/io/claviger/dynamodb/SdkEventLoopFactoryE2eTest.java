package io.claviger.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.testkit.UnknownHost;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.EventExecutor;
import java.net.URI;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;

/** The SDK's client on Claviger's network threads. */
class SdkEventLoopFactoryE2eTest {
    @Test
    void anIdleThreadGetsTheWholeQuietPeriod() throws Exception {
        Duration quiet = Duration.ofMillis(200);
        EventLoopGroup threads = SdkEventLoopFactory.create();
        EventExecutor idle = threads.next();
        idle.submit(() -> {}).get();
        Thread.sleep(quiet.toMillis());
        long began = System.nanoTime();
        SdkEventLoopFactory.shutDown(threads, quiet);
        idle.terminationFuture().get();
        assertThat(Duration.ofNanos(System.nanoTime() - began)).isGreaterThanOrEqualTo(quiet);
    }

    /** The SDK can lose the failure only on some of its threads and with a certain timing, so the test asks often. */
    @Test
    void everyRequestToAnUnknownHostFailsAtOnce() {
        EventLoopGroup threads = SdkEventLoopFactory.create();
        try (DynamoDbAsyncClient client = OwnedSdkClient.builder(1, threads)
                .region(Region.EU_WEST_1)
                .credentialsProvider(AnonymousCredentialsProvider.create())
                .endpointOverride(URI.create("http://" + UnknownHost.NAME))
                .build()) {
            for (int i = 0; i < 200; i++) {
                // Shifts the order in which the threads are used.
                for (int skipped = 0; skipped < i % 7; skipped++) {
                    threads.next();
                }
                assertThatThrownBy(() -> client.listTables().get(30, TimeUnit.SECONDS))
                        .hasRootCauseInstanceOf(UnknownHostException.class);
            }
        } finally {
            threads.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        }
    }
}
