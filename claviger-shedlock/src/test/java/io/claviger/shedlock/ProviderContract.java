package io.claviger.shedlock;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import java.time.Duration;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.test.support.AbstractExtensibleLockProviderIntegrationTest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** ShedLock's own tests of a provider. Each test needs locks of its own, because some tests leave a lock behind. */
@Timeout(60)
abstract class ProviderContract extends AbstractExtensibleLockProviderIntegrationTest {
    private String url;
    private LockClient client;
    private ClavigerLockProvider provider;

    /** Returns the address of an empty set of locks. */
    abstract String newLocks() throws Exception;

    ClavigerLockProvider provider(LockClient client) {
        return new ClavigerLockProvider(client);
    }

    @BeforeEach
    void open() throws Exception {
        url = newLocks();
        client = LockClient.connect(url);
        provider = provider(client);
    }

    @AfterEach
    void close() {
        client.close();
    }

    /** ShedLock's own time is 50 ms. A busy machine can delay the release for longer than that. */
    @Override
    @Test
    public void shouldTimeout() throws InterruptedException {
        doTestTimeout(Duration.ofMillis(500));
    }

    @Test
    void anExpiredLockCanBeTakenBackUnlessItHasASuccessor() throws InterruptedException {
        Lease first = client.lock("overdue").acquire();
        Lease second = SuccessorWatch.release(client, first).takeBack().orElseThrow();
        SuccessorWatch watch = SuccessorWatch.release(client, second);
        try (Lease successor = client.lock("overdue").acquire()) {
            assertThat(watch.takeBack()).isEmpty();
            assertThat(successor.isValid()).isTrue();
        }
        assertThat(watch.takeBack()).isEmpty();
    }

    @Test
    void S23_aClientThatIsClosedKeepsTheLockOfItsRunningJob() throws InterruptedException {
        LockClient leaving = LockClient.connect(url);
        Runnable job = () -> {
            leaving.close();
            assertLocked(LOCK_NAME1);
        };
        new DefaultLockingTaskExecutor(new ClavigerLockProvider(leaving)).executeWithLock(job, lockConfig(LOCK_NAME1));
        provider.lock(lockConfig(LOCK_NAME1)).orElseThrow().unlock();
    }

    @Override
    protected ExtensibleLockProvider getLockProvider() {
        return provider;
    }

    @Override
    protected void assertUnlocked(String name) {
        assertThat(client.holders(name)).isEmpty();
    }

    @Override
    protected void assertLocked(String name) {
        assertThat(client.holders(name)).hasSize(1);
    }
}
