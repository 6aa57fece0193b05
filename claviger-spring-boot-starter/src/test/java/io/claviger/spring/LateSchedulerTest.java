package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.spring.autoconfigure.ClavigerAutoConfiguration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.SchedulingConfigurer;

/** Tests an application whose scheduler comes from the last of all auto-configurations. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LateSchedulerTest {
    @AutoConfiguration
    @AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
    @ConditionalOnBean(LockClient.class)
    static class Platform {
        @Bean
        ManualScheduler platformThreads() {
            return new ManualScheduler();
        }

        @Bean
        SchedulingConfigurer platformScheduling(ManualScheduler threads) {
            return registrar -> registrar.setTaskScheduler(threads);
        }
    }

    @EnableScheduling
    static class Jobs {
        private final CompletableFuture<Void> ran = new CompletableFuture<>();

        @Scheduled(fixedDelay = 1_000)
        @Locked(value = "nightly", once = "v1")
        public void nightly() {
            ran.complete(null);
        }

        public CompletableFuture<Void> ran() {
            return ran;
        }
    }

    @Test
    void O16_aJobStandsByWithoutAThread() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(ClavigerAutoConfiguration.class, Platform.class))
                .withPropertyValues("claviger.url=local:late")
                .withUserConfiguration(Jobs.class)
                .run(context -> {
                    CompletableFuture<Void> ran = context.getBean(Jobs.class).ran();
                    try (Lease other =
                            context.getBean(LockClient.class).lock("nightly").acquire()) {
                        context.getBean(ManualScheduler.class).run("nightly");
                        assertThat(ran).as("under %s", other).isNotDone();
                    }
                    ran.get();
                });
    }
}
