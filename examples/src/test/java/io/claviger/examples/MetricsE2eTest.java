package io.claviger.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.DynamoTables;
import io.claviger.dynamodb.TableOptions;
import io.claviger.fixtures.server.TestServer;
import io.claviger.micrometer.LockMetrics;
import io.claviger.testkit.AwsSettings;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.Test;

/** Locks on a server and in a table have the same metrics as {@code local:} ones, and their validity is limited. */
class MetricsE2eTest {
    @Test
    void aServer() throws Exception {
        try (TestServer server = TestServer.start()) {
            measure(server.url(), 15);
        }
    }

    @Test
    void aTable() throws Exception {
        AwsSettings settings = new AwsSettings();
        try (DynamoTables tables = DynamoTables.builder().open()) {
            tables.create("metrics", TableOptions.of(DynamoLayout.NATIVE));
            measure("dynamodb:metrics", 20);
            tables.delete("metrics");
        } finally {
            settings.close();
        }
    }

    private static void measure(String address, double longestSeconds) throws Exception {
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        try (LockClient client = LockClient.connect(address).withListener(new LockMetrics(meters))) {
            client.runLocked("a", lease -> {
                assertThat(client.lock("a").tryAcquire()).isEmpty();
                assertThat(meters.get("claviger.lock.validity").gauge().value()).isBetween(1.0, longestSeconds);
            });
        }
        assertThat(meters.get("claviger.lock.acquire").timers())
                .extracting(timer -> timer.getId().getTag("outcome"))
                .containsExactlyInAnyOrder("granted", "busy");
        assertThat(meters.get("claviger.lock.held").timer().count()).isEqualTo(1);
    }
}
