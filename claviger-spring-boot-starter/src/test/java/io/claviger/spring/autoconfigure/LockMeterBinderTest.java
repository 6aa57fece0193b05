package io.claviger.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.micrometer.JobMetrics;
import io.claviger.micrometer.LockMetrics;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.micrometer.metrics.autoconfigure.CompositeMeterRegistryAutoConfiguration;
import org.springframework.boot.micrometer.metrics.autoconfigure.MetricsAutoConfiguration;
import org.springframework.boot.micrometer.metrics.autoconfigure.export.simple.SimpleMetricsExportAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;

/** Tests the meters of the starter's client in Actuator's registry. */
class LockMeterBinderTest {
    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    ClavigerAutoConfiguration.class,
                    MetricsAutoConfiguration.class,
                    CompositeMeterRegistryAutoConfiguration.class,
                    SimpleMetricsExportAutoConfiguration.class))
            .withPropertyValues("claviger.url=local:metrics");

    static class Named {
        @Bean
        LockMetrics lockMetrics(MeterRegistry meters) {
            return new LockMetrics(meters, name -> true);
        }

        @Bean
        JobMetrics jobMetrics(LockClient client) {
            return new JobMetrics(client);
        }
    }

    private static MeterRegistry afterOneLock(ApplicationContext context) throws InterruptedException {
        context.getBean(LockClient.class).lock("a").acquire().close();
        return context.getBean(MeterRegistry.class);
    }

    @Test
    void theMetersNeedNoConfiguration_andHaveTheApplicationsTags() {
        runner.withPropertyValues("management.metrics.tags.region=eu").run(context -> {
            MeterRegistry meters = afterOneLock(context);
            assertThat(meters.get("claviger.lock.held")
                            .tag("region", "eu")
                            .timer()
                            .count())
                    .isOne();
            assertThat(meters.get("claviger.lock.active")
                            .tag("kind", "lock")
                            .gauge()
                            .value())
                    .isZero();
        });
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void theGaugesComeWithTheRegistry_soThatMicrometerDoesNotWarn(CapturedOutput output) {
        LockMeterBinder metrics = new LockMeterBinder();
        MeterRegistry meters = new SimpleMeterRegistry();
        metrics.listener();
        metrics.bindTo(meters);
        assertThat(meters.find("claviger.lock.active").gauges()).isNotEmpty();
        assertThat(output).doesNotContain("CompositeMeterRegistry");
    }

    @Test
    void aBeanOfTheApplicationReplacesThem() {
        runner.withUserConfiguration(Named.class)
                .run(context -> assertThat(
                                afterOneLock(context).get("claviger.lock.held").timers())
                        .extracting(Timer::getId)
                        .extracting(id -> id.getTag("lock.name"))
                        .containsExactly("a"));
    }

    @Test
    void aListenerOfTheApplicationOnTheSameClientCountsOnce() {
        for (ApplicationContextRunner application : List.of(runner, runner.withUserConfiguration(Named.class))) {
            application.run(context -> {
                MeterRegistry meters = context.getBean(MeterRegistry.class);
                MeterRegistry separate = new SimpleMeterRegistry();
                LockClient client = context.getBean(LockClient.class)
                        .withListener(new LockMetrics(separate))
                        .withListener(context.getBeanProvider(LockMetrics.class)
                                .getIfAvailable(() -> new LockMetrics(meters)));
                Lease lease = client.lock("a").acquire();
                List<CompletableFuture<Lease>> equalRequests = List.of(
                        client.lock("a").acquireAsync(), client.lock("a").acquireAsync());
                assertThat(meters.get("claviger.lock.active")
                                .tag("kind", "lock")
                                .gauge()
                                .value())
                        .isOne();
                assertThat(meters.get("claviger.lock.waiting")
                                .tag("kind", "lock")
                                .gauge()
                                .value())
                        .isEqualTo(2);
                equalRequests.forEach(request -> request.cancel(true));
                lease.release();
                assertThat(afterOneLock(context)
                                .get("claviger.lock.held")
                                .timer()
                                .count())
                        .isEqualTo(2);
                assertThat(separate.get("claviger.lock.held").timer().count()).isOne();
            });
        }
    }

    @Test
    void theyAreAbsentWithoutTheArtifact_orIfDisabled() {
        runner.withClassLoader(new FilteredClassLoader(LockMetrics.class))
                .run(context -> assertThat(afterOneLock(context).getMeters()).isEmpty());
        runner.withPropertyValues("management.metrics.enable.claviger=false")
                .run(context -> assertThat(afterOneLock(context).getMeters()).isEmpty());
    }
}
