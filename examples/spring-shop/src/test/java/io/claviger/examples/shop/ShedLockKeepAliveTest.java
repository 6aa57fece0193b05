package io.claviger.examples.shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.shedlock.ClavigerLockProvider;
import io.claviger.test.TestLocks;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.KeepAliveLockProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs the manual's provider for jobs that outlast their {@code lockAtMostFor}. */
class ShedLockKeepAliveTest {
    @RegisterExtension
    final TestLocks locks = new TestLocks();

    private static LockProvider lockProvider(LockClient client, ScheduledExecutorService scheduler) {
        return new KeepAliveLockProvider(new ClavigerLockProvider(client), scheduler);
    }

    private static LockConfiguration job() {
        return new LockConfiguration(Instant.now(), "import", Duration.ofHours(1), Duration.ZERO);
    }

    @Test
    void theWrapperKeepsTheLockBeyondItsTime() {
        ScheduledThreadPoolExecutor scheduler = new ScheduledThreadPoolExecutor(1);
        try {
            LockProvider provider = lockProvider(locks.client(), scheduler);
            SimpleLock lock = provider.lock(job()).orElseThrow();
            locks.advance(Duration.ofMinutes(40));
            scheduler.getQueue().iterator().next().run();
            locks.advance(Duration.ofMinutes(40));

            assertThat(provider.lock(job())).isEmpty();
            lock.unlock();
        } finally {
            scheduler.shutdownNow();
        }
    }
}
