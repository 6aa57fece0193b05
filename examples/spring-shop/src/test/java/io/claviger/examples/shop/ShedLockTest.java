package io.claviger.examples.shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.shedlock.ClavigerLockProvider;
import io.claviger.test.TestLocks;
import java.time.Duration;
import java.time.Instant;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** The examples with ShedLock in {@code docs/migration/shedlock.md}. */
@SpringBootTest(
        webEnvironment = SpringBootTest.WebEnvironment.NONE,
        classes = {ShedLockTest.Jobs.class, ShedLockTest.Nightly.class, ShedLockTest.Locks.class})
class ShedLockTest {
    @RegisterExtension
    static final TestLocks LOCKS = new TestLocks();

    @Configuration
    @EnableScheduling
    @EnableSchedulerLock(defaultLockAtMostFor = "2h")
    static class Jobs {}

    @Component
    static class Nightly {
        private int runs;

        @Scheduled(cron = "0 0 3 * * *")
        @SchedulerLock(name = "nightly", lockAtLeastFor = "10m")
        public void run() {
            runs++;
        }

        public int runs() {
            return runs;
        }
    }

    @EnableAutoConfiguration
    @Configuration
    static class Locks {
        @Bean
        LockClient lockClient() {
            return LOCKS.client();
        }
    }

    @Autowired
    private Nightly nightly;

    @Test
    void aJobRunsOnceInTenMinutes() {
        nightly.run();
        nightly.run();
        assertThat(nightly.runs()).isEqualTo(1);
        LOCKS.advance(Duration.ofMinutes(10));
        nightly.run();
        assertThat(nightly.runs()).isEqualTo(2);
    }

    @Test
    void shedLockWorksWithoutSpring() {
        int[] runs = {0};
        withoutSpring(LOCKS.client(), () -> runs[0]++);
        assertThat(runs[0]).isEqualTo(1);
    }

    @Configuration
    @EnableAutoConfiguration
    static class OwnContract {
        @Bean
        LockProvider lockProvider(LockClient client) {
            return ClavigerLockProvider.untilLockAtMostFor(client);
        }
    }

    @Test
    void aLockCanOutliveItsNode() {
        LockConfiguration job = new LockConfiguration(Instant.now(), "daily", Duration.ofHours(2), Duration.ZERO);
        new ApplicationContextRunner()
                .withUserConfiguration(OwnContract.class)
                .withBean(LockClient.class, () -> LockClient.connect("local:own-contract"))
                .run(node ->
                        assertThat(node.getBean(LockProvider.class).lock(job)).isPresent());
        try (LockClient other = LockClient.connect("local:own-contract")) {
            assertThat(other.lock("daily").tryAcquire()).isEmpty();
        }
    }

    private static void withoutSpring(LockClient client, Runnable job) {
        DefaultLockingTaskExecutor executor = new DefaultLockingTaskExecutor(new ClavigerLockProvider(client));
        executor.executeWithLock(
                job, new LockConfiguration(Instant.now(), "weekly", Duration.ofHours(2), Duration.ofMinutes(10)));
    }
}
