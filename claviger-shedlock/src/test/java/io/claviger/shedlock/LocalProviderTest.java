package io.claviger.shedlock;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.local.LocalBackend;
import io.claviger.local.LocalLockSpace;
import io.claviger.spi.LockBackend;
import io.claviger.test.TestLocks;
import io.claviger.test.VirtualTime;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.test.support.AbstractExtensibleLockProviderIntegrationTest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** ShedLock's own tests of a provider, in virtual time. {@link ProviderContract} runs them in real time. */
class LocalProviderTest extends AbstractExtensibleLockProviderIntegrationTest {
    private static final Duration MOMENT = Duration.ofMillis(1);

    private final TestLocks locks = new TestLocks();
    private final ClavigerLockProvider provider = new ClavigerLockProvider(locks.client());

    /** For exact limits, because the clock of {@link TestLocks} also advances by itself. */
    private final VirtualTime clock = new VirtualTime();

    private final LockClient client =
            LockClient.over(new LocalBackend(new LocalLockSpace(clock, 0, 0), Runnable::run, () -> {}));
    private final ClavigerLockProvider exact = new ClavigerLockProvider(client);

    @AfterEach
    void close() {
        locks.client().close();
        client.close();
    }

    @Override
    protected void sleepFor(Duration time) {
        locks.advance(time);
    }

    @Override
    protected void doTestTimeout(Duration atMost) {
        assertThat(exact.lock(lockConfig(LOCK_NAME1, atMost, Duration.ZERO))).isPresent();
        clock.advance(atMost.minus(MOMENT));
        assertThat(client.holders(LOCK_NAME1)).hasSize(1);
        clock.advance(MOMENT);
        assertThat(client.holders(LOCK_NAME1)).isEmpty();
        exact.lock(lockConfig(LOCK_NAME1)).orElseThrow().unlock();
    }

    @Override
    protected void doTestShouldLockAtLeastFor(int sleepMillis) {
        exact.lock(lockConfig(LOCK_NAME1, LOCK_AT_LEAST_FOR.multipliedBy(2), LOCK_AT_LEAST_FOR))
                .orElseThrow()
                .unlock();
        clock.advance(LOCK_AT_LEAST_FOR.minus(MOMENT));
        assertThat(exact.lock(lockConfig(LOCK_NAME1))).isEmpty();
        clock.advance(Duration.ofMillis(sleepMillis));
        exact.lock(lockConfig(LOCK_NAME1)).orElseThrow().unlock();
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

    @Test
    void aFailedExtensionOfBothProvidersDoesNotLeaveTheLockToALateTimer() {
        Duration atMost = Duration.ofSeconds(1);
        CompletableFuture<SimpleLock> lock = new CompletableFuture<>();
        CompletableFuture<List<?>> left = new CompletableFuture<>();
        LockClient locksOnly = locks.client();
        // The provider's timers follow the other clock, and this one fires before them.
        LockBackend backend = (LockBackend) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {LockBackend.class},
                (self, method, arguments) ->
                        method.getName().equals("time") ? clock : method.invoke(locksOnly.backend(), arguments));
        var unused = clock.schedule(
                () -> {
                    assertThat(lock.join().extend(atMost, Duration.ZERO)).isEmpty();
                    left.complete(locksOnly.holders(LOCK_NAME1));
                },
                atMost.toNanos());
        SimpleLock expired = new SimpleLock() {
            @Override
            public void unlock() {}

            @Override
            public Optional<SimpleLock> extend(Duration longer, Duration atLeast) {
                return Optional.empty();
            }
        };
        lock.complete(new ClavigerLockProvider(LockClient.over(backend))
                .alongWith(any -> Optional.of(expired))
                .lock(lockConfig(LOCK_NAME1, atMost, Duration.ZERO))
                .orElseThrow());
        clock.advance(atMost);
        assertThat(left).isCompletedWithValue(List.of());
    }
}
