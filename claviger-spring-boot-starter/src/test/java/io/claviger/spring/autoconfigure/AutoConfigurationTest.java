package io.claviger.spring.autoconfigure;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.security.Security;
import io.claviger.shedlock.ClavigerLockProvider;
import io.claviger.spring.Locked;
import io.claviger.spring.internal.method.LockedMethod;
import io.claviger.testkit.FaultProxy;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

@Timeout(60)
class AutoConfigurationTest {
    private static final String ENDPOINT = "management.endpoints.web.exposure.include=claviger";

    private final ApplicationContextRunner runner =
            new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(ClavigerAutoConfiguration.class));

    @Test
    void anApplicationStartsWithoutAServer() throws Exception {
        try (TestServer server = TestServer.start();
                FaultProxy network = FaultProxy.to(server.text())) {
            network.refuse();
            String url = "claviger://localhost:" + network.address().getPort() + "?connect-timeout=500ms";
            runner.withPropertyValues("claviger.url=" + url).run(context -> {
                HealthIndicator health = context.getBean(HealthIndicator.class);
                assertThat(Objects.requireNonNull(health.health()).getStatus()).isEqualTo(Status.DOWN);
                network.heal();
                // The pause before the next attempt to connect may be longer than the connect timeout.
                await().until(() ->
                        Objects.requireNonNull(health.health()).getStatus().equals(Status.UP));
                try (Lease lease = context.getBean(LockClient.class).lock("a").acquire()) {
                    assertThat(lease.isValid()).isTrue();
                }
            });
        }
    }

    @Test
    void theEndpointShowsWhatThisProcessHoldsAndAwaits() {
        runner.withPropertyValues("claviger.url=local:endpoint", ENDPOINT).run(context -> {
            LockClient client = context.getBean(LockClient.class);
            ClavigerActuatorEndpoint endpoint = context.getBean(ClavigerActuatorEndpoint.class);
            try (Lease lease = client.lock("a").acquire()) {
                CompletableFuture<Lease> waiting = client.lock("a").acquireAsync();
                ClavigerActuatorEndpoint.LockReport locks = endpoint.locks();
                assertThat(locks.held()).singleElement().satisfies(held -> {
                    assertThat(held.name()).isEqualTo("a");
                    assertThat(held.token()).isEqualTo(lease.token().value());
                });
                assertThat(locks.waiting())
                        .extracting(ProcessLockTracker.WaitingRequest::name)
                        .containsExactly("a");
                waiting.cancel(true);
            }
            assertThat(endpoint.locks().held()).isEmpty();
            assertThat(endpoint.locks().waiting()).isEmpty();
        });
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void shedLockGetsAProvider_andAnotherOneCausesAWarning(CapturedOutput log) {
        runner.withPropertyValues("claviger.url=local:")
                .run(context ->
                        assertThat(context).getBean(LockProvider.class).isInstanceOf(ClavigerLockProvider.class));
        assertThat(log.getAll()).doesNotContain("The LockProvider");
        runner.withPropertyValues("claviger.url=local:")
                .withBean("jdbc", LockProvider.class, () -> job -> Optional.empty())
                .run(context -> assertThat(log.getAll())
                        .contains("The LockProvider 'jdbc'", "alongWith", "Keep a KeepAliveLockProvider")
                        .doesNotContain("Delete the bean"));
    }

    @Test
    void onePropertyFencesTheDataSource() {
        ApplicationContextRunner shop = runner.withPropertyValues("claviger.url=local:")
                .withBean(DataSource.class, () -> new DriverManagerDataSource("jdbc:h2:mem:fence"));
        shop.run(AutoConfigurationTest::selectUnderLock);
        shop.withPropertyValues("claviger.fence=true")
                .run(context -> assertThatThrownBy(() -> selectUnderLock(context))
                        .rootCause()
                        .hasMessage("a fenced data source works with PostgreSQL, MariaDB and MySQL, but this is H2"));
        shop.withPropertyValues("claviger.fence=true")
                .withClassLoader(new FilteredClassLoader("io.claviger.fence"))
                .run(
                        context -> assertThat(context.getStartupFailure())
                                .rootCause()
                                .hasMessageStartingWith(
                                        "'claviger.fence=true' has no effect, because the artifact claviger-fence is missing."));
    }

    private static void selectUnderLock(ApplicationContext context) throws InterruptedException {
        JdbcClient database = JdbcClient.create(context.getBean(DataSource.class));
        context.getBean(LockClient.class)
                .runLocked("a", lease -> database.sql("SELECT 1").query().singleValue());
    }

    @Test
    void everySpellingOfTrueSwitchesTheFenceOn() {
        for (String on : List.of("on", "yes", "1", "TRUE", "y", "\"true\"")) {
            runner.withPropertyValues("claviger.url=local:", "claviger.fence=" + on)
                    .run(context -> assertThat(context).as(on).hasBean("clavigerFence"));
        }
    }

    @Test
    void callsFailFastUnlessThePropertySaysNo() {
        Map.of("", true, "\"\"", true, "n", false, "false", false)
                .forEach((text, expected) -> runner.withPropertyValues(
                                "claviger.url=local:", "claviger.fail-fast=" + text)
                        .run(context -> assertThat(context.getBean(ClavigerProperties.class)
                                        .failFast())
                                .as(text)
                                .isEqualTo(expected)));
    }

    @Test
    void anEmptyPropertyIsNotSet() throws Exception {
        ApplicationContextRunner empty = runner.withPropertyValues(
                "claviger.password=${LOCK_PASSWORD:}",
                "claviger.fence=${LOCK_FENCE:}",
                "claviger.database-type=",
                "spring.application.name=");
        try (TestServer server = TestServer.start()) {

            empty.withPropertyValues("claviger.url=" + server.url()).run(context -> {
                LockClient client = context.getBean(LockClient.class);
                client.runLocked(
                        "a", lease -> assertThat(client.holders("a").toString()).contains("application"));
            });
        }
        empty.withPropertyValues("claviger.url=local:")
                .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean("clavigerFence"));
        empty.withPropertyValues("claviger.url=${LOCK_URL:}")
                .withBean(LockClient.class, () -> LockClient.connect("local:"))
                .run(context -> assertThat(
                                context.getBean(ClavigerProperties.class).url())
                        .isEqualTo("claviger://localhost"));
    }

    @Test
    void valuesAreReadAsOnTheCommandLine() throws Exception {
        try (TestServer server = TestServer.builder()
                .security(Security.builder().password("sesame").build())
                .start()) {

            runner.withPropertyValues("claviger.url='" + server.url() + "'", "claviger.password='sesame'")
                    .run(context -> assertThat(context.getBean(LockClient.class).holders("a"))
                            .isEmpty());
        }
        assertThat(maxWait("typed")).hasMinutes(90);
        assertThatThrownBy(() -> maxWait("bare")).hasMessageContaining("has no unit. Write 500ms or 500s. ");
    }

    private static Duration maxWait(String name) throws NoSuchMethodException {
        Method method = Waits.class.getMethod(name);
        Locked settings = Objects.requireNonNull(method.getAnnotation(Locked.class));
        return new LockedMethod(method, settings, text -> text, new DefaultListableBeanFactory())
                .maxWait(Optional.empty())
                .orElseThrow();
    }

    static class Waits {
        @Locked(value = "a", maxWait = "1h 30min")
        public void typed() {}

        @Locked(value = "a", maxWait = "500")
        public void bare() {}
    }

    @Test
    void springIntegration6HasNoRegistry() {
        runner.withPropertyValues("claviger.url=local:")
                .withClassLoader(new FilteredClassLoader(DistributedLock.class))
                .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean("clavigerLockRegistry"));
    }

    @Test
    void anOldSpringBootIsNamed() {
        List.of("3.5.0", "4.0.0-M1", "4.2.0", "20.0.0").forEach(ClavigerAutoConfiguration::checkBoot);
        for (String old : List.of("2.7.18", "3.0.0", "3.4.13")) {
            assertThatThrownBy(() -> ClavigerAutoConfiguration.checkBoot(old))
                    .hasMessageContaining("needs Spring Boot 3.5 or newer, but this is " + old);
        }
    }

    @Test
    void onlyTheClientIsNeeded() {
        runner.withPropertyValues("claviger.url=local:")
                .withClassLoader(new FilteredClassLoader(
                        "org.springframework.transaction",
                        "org.springframework.boot.health",
                        "org.springframework.boot.actuate",
                        "net.javacrumbs",
                        "reactor"))
                .run(context -> assertThat(context).hasSingleBean(LockClient.class));
    }

    @Test
    void anApplicationCanBringItsOwnClient() {
        runner.withBean(LockClient.class, () -> LockClient.connect("local:own")).run(context -> {
            assertThat(context).hasSingleBean(LockClient.class).doesNotHaveBean(ProcessLockTracker.class);
            assertThat(Objects.requireNonNull(
                                    context.getBean(HealthIndicator.class).health())
                            .getStatus())
                    .isEqualTo(Status.UP);
        });
    }

    @Test
    void aMistakeInThePropertiesStopsTheApplication() {
        assertRefused("claviger.ulr=local:", "claviger.ulr");
        assertRefused("claviger.fence=ture", "ture");
        assertRefused("claviger.lock-first=ture", "claviger.lock-first: ");
        assertRefused("claviger.fail-fast=flase", "claviger.fail-fast: ");
        assertRefused("claviger.url=claviger://${LOCK_HOST}", "it has a placeholder");
        assertRefused("claviger.url=claviger://a?ca=${CERTS}/ca.pem", "has the placeholder '${CERTS}'");
        runner.withPropertyValues("claviger.ulr=local:")
                .run(context -> assertThat(new UnknownPropertyAnalyzer()
                                .analyze(Objects.requireNonNull(context.getStartupFailure())))
                        .satisfies(report -> {
                            assertThat(report.getDescription()).startsWith("Claviger has no property 'claviger.ulr' (");
                            assertThat(report.getAction())
                                    .startsWith(
                                            "Use claviger.url, claviger.username, claviger.password, claviger.fence,"
                                                    + " claviger.lock-first, claviger.fail-fast, claviger.database-type, claviger.permit-per-future.");
                        }));
        assertRefused(
                "claviger.url=claviger://", "'claviger.url=claviger://' cannot be used: 'claviger://' names no host");
        assertRefused(
                "claviger.url=locks",
                "'claviger.url=locks' cannot be used: no backend for 'locks'. Expected claviger://HOST");
    }

    @Test
    void aSecretInThePlaceOfItsFileIsNotRepeated() {
        for (String option :
                new String[] {"password-file=sesame", "ca=-----BEGIN PRIVATE KEY-----sesame-----END PRIVATE KEY-----"
                }) {
            runner.withPropertyValues("claviger.url=claviger://127.0.0.1?" + option)
                    .run(context -> assertThat(context.getStartupFailure())
                            .rootCause()
                            .hasMessageContaining("'claviger.url' cannot be used")
                            .hasMessageNotContaining("sesame"));
        }
    }

    private void assertRefused(String property, String message) {
        runner.withPropertyValues(property)
                .run(context -> assertThat(context.getStartupFailure())
                        .rootCause()
                        .message()
                        .contains(message));
    }

    @Test
    void aVariableWithoutASchemeIsNamed() {
        for (String host : List.of("lock1", "lock1:7654", "[::1]:7654")) {
            new ApplicationContextRunner()
                    .withUserConfiguration(ClavigerAutoConfiguration.class)
                    .withInitializer(context -> context.getEnvironment()
                            .getPropertySources()
                            .addFirst(new SystemEnvironmentPropertySource(
                                    "test-systemEnvironment", Map.of("CLAVIGER_URL", host))))
                    .run(context ->
                            assertThat(context).getFailure().hasStackTraceContaining("CLAVIGER_URL=claviger://HOST"));
        }
    }
}
