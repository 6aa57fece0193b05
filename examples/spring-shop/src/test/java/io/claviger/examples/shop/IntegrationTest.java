package io.claviger.examples.shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.LossReason;
import io.claviger.spring.ClavigerLeaderInitiator;
import io.claviger.spring.ClavigerLockRegistry;
import io.claviger.test.TestLocks;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.EventListener;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.integration.leader.event.OnRevokedEvent;
import org.springframework.integration.support.locks.LockRegistry;

/** The examples with Spring Integration in {@code docs/spring.md}. */
@Timeout(120)
class IntegrationTest {
    @RegisterExtension
    static final TestLocks LOCKS = new TestLocks();

    /** Work that only the leader does. */
    static class Worker {
        private final BlockingQueue<String> states = new LinkedBlockingQueue<>();

        void start() {
            states.add("started");
        }

        void stop() {
            states.add("stopped");
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class Billing {
        private final Worker worker;

        Billing(Worker worker) {
            this.worker = worker;
        }

        @Bean
        static ClavigerLeaderInitiator billing(LockClient client) {
            return new ClavigerLeaderInitiator(client, "billing");
        }

        @EventListener
        void start(OnGrantedEvent event) {
            worker.start();
        }

        @EventListener
        void stop(OnRevokedEvent event) {
            worker.stop();
        }
    }

    @Test
    void onlyTheLeaderWorks() {
        Worker worker = new Worker();
        new ApplicationContextRunner()
                .withBean(LockClient.class, LOCKS::client)
                .withBean(Worker.class, () -> worker)
                .withUserConfiguration(Billing.class)
                .run(context -> {
                    assertThat(worker.states.take()).isEqualTo("started");
                    LOCKS.lose("billing", LossReason.SERVER_UNREACHABLE);
                    assertThat(worker.states.take()).isEqualTo("stopped");
                });
    }

    @Test
    void aRegistryRunsATask() throws Exception {
        LockRegistry<?> registry = new ClavigerLockRegistry(LOCKS.client());
        registry.executeLocked("order/7", () -> charge(7));
    }

    private static void charge(int order) {
        assertThat(LOCKS.client().holders("order/" + order)).hasSize(1);
    }
}
