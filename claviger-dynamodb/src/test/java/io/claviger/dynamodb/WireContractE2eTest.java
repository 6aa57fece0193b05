package io.claviger.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.dynamodb.items.DynalockItemLayout;
import io.claviger.spi.SystemTimeSource;
import io.claviger.testkit.ContractBackend;
import io.claviger.testkit.LockClientContract;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.retries.api.BackoffStrategy;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;

/** The contract tests over a wire with throttling, slow answers and the conflicts of transactions. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("full")
class WireContractE2eTest extends LockClientContract {
    /** One request in this many meets a fault. */
    private static final int EVERY = 10;

    /** So many that a request is not throttled at each attempt. */
    private static final int ATTEMPTS = 20;

    private static final List<DynamoFault> FAULTS = List.of(
            DynamoFault.THROTTLED,
            DynamoFault.OVER_CAPACITY,
            DynamoFault.OVER_QUOTA,
            DynamoFault.slowAnswer(Duration.ofMillis(50)));

    private static FaultyEmulatorTable wire;
    private static DynamoDbAsyncClient client;

    @BeforeAll
    static void open() {
        wire = new FaultyEmulatorTable(DynamoLayout.DYNALOCK, Duration.ZERO);
        client = wire.callersClient(all -> all.retryStrategy(AwsRetryStrategy.standardRetryStrategy().toBuilder()
                .maxAttempts(ATTEMPTS)
                .circuitBreakerEnabled(false)
                .throttlingBackoffStrategy(BackoffStrategy.retryImmediately())
                .build()));
        DynamoFault conflicts = DynamoFault.conflicts(DynamoFault.TRANSACTION_LENGTH);
        AtomicInteger requests = new AtomicInteger();
        wire.faults.always(operation -> {
            int number = requests.incrementAndGet();
            if (number % EVERY == 0) {
                return FAULTS.get(number / EVERY % FAULTS.size());
            }
            return DynamoFault.WRITES.contains(operation) ? conflicts : DynamoFault.NONE;
        });
    }

    @AfterAll
    static void closeWire() {
        if (wire != null) {
            client.close();
            wire.close();
            assertThat(wire.faults.incidents()).as("faults really happened").isNotEmpty();
        }
    }

    @Override
    protected ContractBackend openBackend() {
        return new SdkContractBackend(
                TimeoutOverridingClient.of(client, Duration.ofSeconds(30)),
                wire.table,
                new DynalockItemLayout(SystemTimeSource.INSTANCE, true));
    }
}
