package io.claviger.dynamodb.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.testkit.ContractBackend;
import io.claviger.testkit.LockClientContract;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** The contract tests in virtual time, with expired credentials, throttling, conflicts, slow answers and late deletions. */
class RenewalFaultsContractTest extends LockClientContract {
    @Override
    protected ContractBackend openBackend() {
        return new InMemoryContractBackend(DynamoLayout.DYNALOCK).with(new RenewalFaultInjector());
    }

    @Test
    void theTroublesOccur() {
        RenewalFaultInjector troubles = new RenewalFaultInjector();
        try (InMemoryContractBackend space = new InMemoryContractBackend(DynamoLayout.DYNALOCK).with(troubles);
                LockClient client = space.open()) {
            Lease lease = client.lock("job").tryAcquire().orElseThrow();
            space.advance(Duration.ofSeconds(10));
            assertThat(troubles.hasCausedAll()).isTrue();
            assertThat(lease.isValid()).isTrue();
        }
    }
}
