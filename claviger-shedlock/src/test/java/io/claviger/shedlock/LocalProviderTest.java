package io.claviger.shedlock;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.test.TestLocks;
import java.time.Duration;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.test.support.AbstractExtensibleLockProviderIntegrationTest;
import org.junit.jupiter.api.AfterEach;

/** ShedLock's own tests of a provider, in virtual time. {@link ProviderContract} runs them in real time. */
class LocalProviderTest extends AbstractExtensibleLockProviderIntegrationTest {
    private static final Duration MOMENT = Duration.ofMillis(1);

    private final TestLocks locks = new TestLocks();
    private final ClavigerLockProvider provider = new ClavigerLockProvider(locks.client());

    @AfterEach
    void close() {
        locks.client().close();
    }

    @Override
    protected void sleepFor(Duration time) {
        locks.advance(time);
    }

    @Override
    protected void doTestTimeout(Duration atMost) {
        assertThat(provider.lock(lockConfig(LOCK_NAME1, atMost, Duration.ZERO))).isPresent();
        locks.advance(atMost.minus(MOMENT));
        assertLocked(LOCK_NAME1);
        locks.advance(MOMENT);
        assertUnlocked(LOCK_NAME1);
        provider.lock(lockConfig(LOCK_NAME1)).orElseThrow().unlock();
    }

    @Override
    protected void doTestShouldLockAtLeastFor(int sleepMillis) {
        provider.lock(lockConfig(LOCK_NAME1, LOCK_AT_LEAST_FOR.multipliedBy(2), LOCK_AT_LEAST_FOR))
                .orElseThrow()
                .unlock();
        locks.advance(LOCK_AT_LEAST_FOR.minus(MOMENT));
        assertThat(provider.lock(lockConfig(LOCK_NAME1))).isEmpty();
        locks.advance(Duration.ofMillis(sleepMillis));
        provider.lock(lockConfig(LOCK_NAME1)).orElseThrow().unlock();
    }

    @Override
    protected ExtensibleLockProvider getLockProvider() {
        return provider;
    }

    @Override
    protected void assertUnlocked(String name) {
        assertThat(locks.client().holders(name)).isEmpty();
    }

    @Override
    protected void assertLocked(String name) {
        assertThat(locks.client().holders(name)).hasSize(1);
    }
}
