package io.claviger.testkit;

import io.claviger.Capability;
import io.claviger.LockClient;
import io.claviger.fixtures.Await;
import io.claviger.local.LocalBackend;
import io.claviger.local.LocalLockSpace;
import io.claviger.spi.SystemTimeSource;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;

/**
 * Runs the contract with the in-process backend as users open it. It uses real time and real threads, so tests that need time to pass are
 * skipped.
 */
class LocalConnectContractTest extends LockClientContract {

    @Override
    protected ContractBackend openBackend() {
        LocalLockSpace space = new LocalLockSpace(SystemTimeSource.INSTANCE, 1, 42);
        CountingExecutor executor = new CountingExecutor();
        return new ContractBackend() {
            @Override
            public LockClient open() {
                return LockClient.over(new LocalBackend(space, executor, () -> {}));
            }

            @Override
            public Set<Capability> capabilities() {
                return EnumSet.allOf(Capability.class);
            }

            /** Returns a long lease, since no test here waits for its end, and a pause of the machine must not end it. */
            @Override
            public Duration lease() {
                return Duration.ofMinutes(1);
            }

            @Override
            public void settle() {
                // A stage submits the next task before it ends, so the executor is never idle in between.
                Await.await("an idle executor").until(executor::isIdle);
            }
        };
    }
}
