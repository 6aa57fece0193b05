package io.claviger.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.spring.Locked;
import io.claviger.test.TestLocks;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import org.springframework.transaction.annotation.Transactional;

/** Tests what the tests of an application need. {@code lab/platforms/test-locks} does that with JPA and other frameworks. */
@SpringJUnitConfig
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SAME_THREAD) // The test's transaction belongs to its thread.
class ApplicationTestsTest {
    @RegisterExtension
    static final TestLocks LOCKS = new TestLocks();

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration({
        DataSourceAutoConfiguration.class,
        DataSourceTransactionManagerAutoConfiguration.class,
        TestSliceAutoConfiguration.class
    })
    static class Slice {
        @Bean
        LockClient lockClient() {
            return LOCKS.client();
        }

        @Bean
        Jobs jobs() {
            return new Jobs();
        }
    }

    static class Jobs {
        @Locked(value = "poll", skip = true, atLeast = "10m")
        public void poll(Runnable work) {
            work.run();
        }

        @Locked(value = "send", once = "7")
        public void send(Runnable work) {
            work.run();
        }
    }

    @Autowired
    private Jobs shared;

    private int runs;

    @BeforeEach
    void reset() {
        LOCKS.reset();
    }

    @RepeatedTest(2)
    @Transactional
    void aTransactionalTestKeepsItsLocksUntilTheRollback() {
        shared.poll(() -> runs++);
        shared.send(() -> runs++);
        assertThat(runs).isEqualTo(2);
        assertThat(LOCKS).hasToString("TestLocks, held are [poll, send]");
    }

    @RepeatedTest(2)
    void eachTestBeginsWithoutMinimumTimesAndRecords() {
        runTwice(shared);
        assertThat(runs).isEqualTo(2);
    }

    private void runTwice(Jobs jobs) {
        for (int i = 0; i < 2; i++) {
            jobs.poll(() -> runs++);
            jobs.send(() -> runs++);
        }
    }

    @Test
    void localLocksEndWithTheLastContext() {
        ApplicationContextRunner application = new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(ClavigerAutoConfiguration.class))
                .withBean(Jobs.class)
                .withPropertyValues("claviger.url=local:contexts");
        application.run(first -> {
            application.run(second -> runTwice(second.getBean(Jobs.class)));
            runTwice(first.getBean(Jobs.class));
        });
        assertThat(runs).isEqualTo(2);
        application.run(third -> runTwice(third.getBean(Jobs.class)));
        assertThat(runs).isEqualTo(4);
    }

    @Test
    void aSliceWithoutAClientConnectsToNothing() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(TestSliceAutoConfiguration.class))
                .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(LockClient.class));
    }
}
