package io.claviger.shedlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.LockClient;
import io.claviger.fixtures.server.TestServer;
import io.claviger.testkit.FaultProxy;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CountDownLatch;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The network of a node fails for longer than its session lasts. */
@Timeout(60)
@Tag("full") // waits for a session to expire
class CutOffNodeE2eTest {
    @RegisterExtension
    final WarningCollector warnings = new WarningCollector("export");

    private static LockConfiguration job(String name) {
        return new LockConfiguration(Instant.now(), name, Duration.ofHours(1), Duration.ZERO);
    }

    @Test
    void aJobIsInterrupted_andNoOtherNodeRunsItBeforeLockAtMostFor() throws Throwable {
        try (TestServer server = TestServer.start();
                FaultProxy network = FaultProxy.to(server.text());
                LockClient other = LockClient.connect(server.url());
                LockClient node = LockClient.connect(
                        "claviger://localhost:" + network.address().getPort() + "?session-ttl=6s")) {
            assertThat(ClavigerLockProvider.untilLockAtMostFor(node).lock(job("import")))
                    .isPresent();
            Runnable work = () -> assertThatThrownBy(() -> {
                        network.refuse();
                        network.cut(FaultProxy.Ending.RST);
                        new CountDownLatch(1).await();
                    })
                    .isInstanceOf(InterruptedException.class);
            new DefaultLockingTaskExecutor(new ClavigerLockProvider(node)).executeWithLock(work, job("export"));
            assertThat(warnings.all.take()).contains("the lock 'export' is lost: ");
            other.lock("export").acquire().close();
            assertThat(new ClavigerLockProvider(other).lock(job("export"))).isEmpty();
            assertThat(new ClavigerLockProvider(other).lock(job("import"))).isEmpty();
        }
    }
}
