package io.claviger.spring.autoconfigure;

import io.claviger.LockClient;
import io.claviger.client.RemoteConfig;
import io.claviger.internal.text.PasswordParser;
import io.claviger.internal.text.SecretMasker;
import io.claviger.internal.text.StrayCharacters;
import io.claviger.local.LocalBackendProvider;
import io.claviger.micrometer.LockMetrics;
import io.claviger.shedlock.ClavigerLockProvider;
import io.claviger.spring.ClavigerLockRegistry;
import io.claviger.spring.Locked;
import io.claviger.spring.internal.advice.AdviceOrderPostProcessor;
import io.claviger.spring.internal.advice.LockTransactionBridge;
import io.claviger.spring.internal.advice.LockedPostProcessor;
import io.claviger.spring.internal.method.InvalidSettingException;
import io.claviger.spring.internal.scheduling.StandByRegistry;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import net.javacrumbs.shedlock.core.LockProvider;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.core.env.Environment;
import org.springframework.core.io.ResourceLoader;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.util.ClassUtils;

/** Creates a {@link LockClient}, and everything that uses it: {@link Locked}, ShedLock, health and the endpoint. */
@AutoConfiguration
@EnableConfigurationProperties(ClavigerProperties.class)
public class ClavigerAutoConfiguration {
    static final String CLIENT = "lockClient";
    private static final String SCHEDULING_CONFIGURER = "clavigerSchedulingConfigurer";

    @Bean
    static BooleanPropertyBinder clavigerFenceProperty(Environment environment) {
        return new BooleanPropertyBinder(environment);
    }

    @Bean
    static LockedPostProcessor clavigerLockedPostProcessor(
            ObjectProvider<LockClient> client,
            ConfigurableListableBeanFactory beans,
            ConfigurableApplicationContext context) {
        boolean hasPermitPerFuture = BooleanPropertyBinder.read(
                        context.getEnvironment(), BooleanPropertyBinder.PERMIT_PER_FUTURE)
                .orElse(true);
        boolean waitsInOutage = BooleanPropertyBinder.read(context.getEnvironment(), BooleanPropertyBinder.FAIL_FAST)
                .isEmpty();
        return new LockedPostProcessor(client, beans, context::isClosed, hasPermitPerFuture, waitsInOutage);
    }

    @Bean
    static AdviceOrderPostProcessor clavigerAdviceOrder(
            LockedPostProcessor locks, ConfigurableListableBeanFactory beans, Environment environment) {
        return new AdviceOrderPostProcessor(
                locks, beans, BooleanPropertyBinder.read(environment, BooleanPropertyBinder.LOCK_FIRST));
    }

    @Bean
    static StandByRegistry clavigerStandBys(ConfigurableApplicationContext context) {
        return new StandByRegistry(context);
    }

    @Bean(SCHEDULING_CONFIGURER)
    static SchedulingConfigurer clavigerSchedulingConfigurer(StandByRegistry standBys, LockedPostProcessor locks) {
        return standBys.configurer(locks::hasScheduledJobs, locks::isScheduledJob);
    }

    /**
     * Makes that configurer the last bean, because configurers without an order run in the order of their beans. A later
     * order of this auto-configuration would change the conditions of others.
     */
    @Bean
    static BeanFactoryPostProcessor clavigerSchedulingOrder() {
        return beans -> {
            if (beans instanceof BeanDefinitionRegistry registry
                    && registry.containsBeanDefinition(SCHEDULING_CONFIGURER)) {
                BeanDefinition configurer = registry.getBeanDefinition(SCHEDULING_CONFIGURER);
                registry.removeBeanDefinition(SCHEDULING_CONFIGURER);
                registry.registerBeanDefinition(SCHEDULING_CONFIGURER, configurer);
            }
        };
    }

    @Bean
    static SmartInitializingSingleton clavigerBackendAnnouncement(ConfigurableListableBeanFactory beans) {
        return () -> {
            if (beans.getBeanNamesForType(Client.class, true, false).length == 0) {
                BackendAnnouncer.ofApplication(beans);
            }
        };
    }

    /** A post-processor sees neither the beans of a parent context nor those of a child, whose event arrives here too. */
    @Bean
    static ApplicationListener<ContextRefreshedEvent> clavigerUnproxiedBeans(
            LockedPostProcessor locks, ConfigurableApplicationContext own) {
        return new ApplicationListener<>() {
            @Override
            public void onApplicationEvent(ContextRefreshedEvent event) {
                ApplicationContext next = event.getApplicationContext();
                boolean isOwn = own.equals(next);
                while (next instanceof ConfigurableApplicationContext context && context.isActive()) {
                    locks.checkUnproxiedBeans(context.getBeanFactory());
                    next = isOwn ? context.getParent() : null;
                }
            }

            @Override
            public boolean supportsAsyncExecution() {
                return false;
            }
        };
    }

    @Bean
    static SmartInitializingSingleton clavigerJobDeclarations(
            LockedPostProcessor locks, ConfigurableListableBeanFactory beans) {
        return () -> {
            // This comes before the listeners and the scheduler start.
            locks.checkUnproxiedBeans(beans);
            locks.checkReceipts();
            locks.declareJobs();
        };
    }

    @Bean(ShutdownOrderPostProcessor.BEAN)
    static ShutdownOrderPostProcessor clavigerShutdownOrder(ConfigurableApplicationContext context) {
        checkBoot(SpringBootVersion.getVersion());
        return new ShutdownOrderPostProcessor(context, (DefaultListableBeanFactory) context.getBeanFactory());
    }

    /** Refuses old versions of Spring Boot, which would fail later with an error that names no version. */
    static void checkBoot(String version) {
        if (version.matches("(2|3\\.[0-4])\\..*")) {
            throw new InvalidSettingException(
                    "Claviger's starter needs Spring Boot 3.5 or newer, but this is " + version + ".",
                    "Upgrade Spring Boot, or use claviger-client without the starter. If another library has brought"
                            + " that version, import the BOM spring-boot-dependencies.");
        }
    }

    /** The client, unless the application has one of its own. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnMissingBean(LockClient.class)
    static class Client {
        @Bean
        ProcessLockTracker clavigerOwnLocks() {
            return new ProcessLockTracker();
        }

        @Bean
        LockListenerRegistration clavigerOwnLocksListener(ProcessLockTracker locks) {
            return new LockListenerRegistration(locks);
        }

        /** Opens the client after the migrations, which may install its schema. */
        @Bean(CLIENT)
        @Lazy(false)
        @Conditional(DatabaseBackendDetector.OnDatabaseCondition.class)
        @DependsOnDatabaseInitialization
        LockClient lockClientOfDatabase(
                ClavigerProperties settings,
                ConfigurableApplicationContext context,
                List<LockListenerRegistration> listeners) {
            Environment environment = context.getEnvironment();
            DatabaseAddress database = DatabaseBackendDetector.find(environment, context.getClassLoader())
                    .orElseThrow();
            return LockListenerRegistration.addAll(
                    DatabaseClientFactory.open(database, settings, program(environment), context.getBeanFactory()),
                    listeners);
        }

        /** Never lazy: the first lock may be needed at shutdown, when Spring creates no beans. */
        @Bean(CLIENT)
        @Lazy(false)
        @Conditional(DatabaseBackendDetector.OnNoDatabaseCondition.class)
        LockClient lockClient(
                ClavigerProperties settings, Environment environment, List<LockListenerRegistration> listeners) {
            // Tests may replace only the URL of a database, by local:.
            if (settings.username() != null && !isLocal(settings)) {
                throw new InvalidSettingException(
                        "'claviger.username' is only for the URL of a database" + artifactAdvice(settings) + ".",
                        "Remove it, or correct 'claviger.url'.");
            }
            try {
                return LockListenerRegistration.addAll(open(settings, program(environment)), listeners);
            } catch (IllegalArgumentException wrong) {
                throw new InvalidSettingException(
                        problem(settings.url(), wrong)
                                + artifactAdvice(settings)
                                + schemeAdvice(settings.url(), environment),
                        "Correct 'claviger.url' or 'claviger.password'.");
            }
        }

        /** The commands accept a bare host in this variable, and Spring prefers it to the application's own property. */
        private static String schemeAdvice(String url, Environment environment) {
            if (!url.equals(environment.getProperty("CLAVIGER_URL"))) {
                return "";
            }
            boolean hasScheme = StrayCharacters.remove(url).matches("(?s)[A-Za-z][\\w+]*:(?![0-9]).*");
            return ". This value comes from the variable CLAVIGER_URL"
                    + (hasScheme ? "" : ", which needs a scheme here. Write CLAVIGER_URL=claviger://HOST[:PORT]");
        }

        /** With claviger-mysql, such a URL would not have come here. */
        private static String artifactAdvice(ClavigerProperties settings) {
            return DatabaseType.MYSQL.accepts(StrayCharacters.remove(settings.url()))
                    ? ". For MySQL and MariaDB, the artifact claviger-mysql is missing"
                    : "";
        }

        /** The URL of a database with a misspelled scheme may have a password, and the exception may quote it. */
        private static String problem(String url, IllegalArgumentException wrong) {
            if (url.matches("(?is).*(//.*:.*@|password=).*")) {
                return "'claviger.url' cannot be used. Only the URL of a database can contain a password, and it begins"
                        + " with jdbc:, postgresql://, mysql:// or mariadb://";
            }
            // A password or a key may stand in the place of its file.
            String shown = url.contains("password-file") || SecretMasker.hasKey(url) ? "" : "=" + url;
            return "'claviger.url" + shown + "' cannot be used: "
                    + SecretMasker.hideKeys(String.valueOf(wrong.getMessage()));
        }

        private static boolean isLocal(ClavigerProperties settings) {
            return StrayCharacters.remove(settings.url()).startsWith("local:");
        }

        private static String program(Environment environment) {
            String name = environment.getProperty("spring.application.name", "");
            return name.isBlank() ? "application" : name;
        }

        private static LockClient open(ClavigerProperties settings, String program) {
            String password = settings.password();
            if (StrayCharacters.remove(settings.url()).startsWith("claviger")) {
                RemoteConfig.Builder config = RemoteConfig.parse(settings.url()).toBuilder();
                // Connects on first use, so that the application also starts without a server.
                config.program(program).lazy(true).failFast(settings.failFast());
                if (password != null) {
                    config.password(PasswordParser.parse(password));
                }
                RemoteConfig built = config.build();
                BackendAnnouncer.ofServers(built);
                return built.connect();
            }
            if (password != null && settings.username() == null) {
                throw new IllegalArgumentException("only the address of a server has a password");
            }
            if (isLocal(settings)) {
                String space = settings.url().substring(settings.url().indexOf(':') + 1);
                BackendAnnouncer.ofLocal();
                return LockClient.over(LocalBackendProvider.openForApplication(space));
            }
            // An address that no backend accepts may be a misplaced password.
            LockClient client = LockClient.connect(settings.url());
            BackendAnnouncer.ofUrl(settings.url());
            return client;
        }

        @Configuration(proxyBeanMethods = false)
        @ConditionalOnClass({LockMetrics.class, MeterRegistry.class})
        static class Metrics {
            @Bean
            LockMeterBinder clavigerClientMetrics() {
                return new LockMeterBinder();
            }

            /** An application has a bean of its own to select the names of locks that become tags. */
            @Bean
            LockListenerRegistration clavigerMetricsListener(ObjectProvider<LockMetrics> own, LockMeterBinder metrics) {
                LockMetrics unique = own.getIfUnique();
                return new LockListenerRegistration(unique == null ? metrics.listener() : unique);
            }
        }

        @Configuration(proxyBeanMethods = false)
        @ConditionalOnClass(ConditionalOnAvailableEndpoint.class)
        static class Actuator {
            @Bean
            @ConditionalOnAvailableEndpoint
            ClavigerActuatorEndpoint clavigerEndpoint(ProcessLockTracker locks) {
                return new ClavigerActuatorEndpoint(locks);
            }
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MeterRegistry.class)
    static class IdempotentMetrics {
        @Bean
        IdempotentMeterBinder clavigerIdempotentMetrics(LockedPostProcessor locks) {
            return new IdempotentMeterBinder(locks.idempotentMethods().counts());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(ConfigurableTransactionManager.class)
    static class Transactions {
        @Bean
        static LockTransactionBridge.LostLockCommitGuard clavigerTransactionGuard() {
            return new LockTransactionBridge.LostLockCommitGuard();
        }
    }

    /** Fences the data sources of the application, if {@code claviger.fence} is set. */
    @Configuration(proxyBeanMethods = false)
    @Conditional(Fence.IsOn.class)
    static class Fence {
        /** Takes {@code on} and {@code yes} as true, and refuses other text. {@code @ConditionalOnProperty} does neither. */
        static final class IsOn implements Condition {
            @Override
            public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
                return BooleanPropertyBinder.read(context.getEnvironment(), BooleanPropertyBinder.FENCE)
                        .orElse(false);
            }
        }

        @Bean
        static BeanPostProcessor clavigerFence(ResourceLoader application) {
            if (!ClassUtils.isPresent("io.claviger.fence.FencedDataSource", application.getClassLoader())) {
                throw new InvalidSettingException(
                        "'claviger.fence=true' has no effect, because the artifact claviger-fence is missing.",
                        "Add io.claviger:claviger-fence to the dependencies of the application.");
            }
            return new DataSourceFencePostProcessor();
        }
    }

    /** The registry needs Spring Integration 7, which comes with Spring Boot 4. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(DistributedLock.class)
    static class Integration {
        @Bean
        @Lazy(false)
        @ConditionalOnMissingBean(LockRegistry.class)
        ClavigerLockRegistry clavigerLockRegistry(LockClient client) {
            return new ClavigerLockRegistry(client);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({LockProvider.class, ClavigerLockProvider.class})
    static class ShedLock {
        @Bean
        @Lazy(false)
        @ConditionalOnMissingBean(LockProvider.class)
        ClavigerLockProvider clavigerLockProvider(LockClient client) {
            return new ClavigerLockProvider(client);
        }

        @Bean
        @Lazy(false)
        ShedLockProviderChecker clavigerOtherLockProviders(ConfigurableListableBeanFactory beans) {
            return new ShedLockProviderChecker(beans);
        }
    }

    /** The indicator needs the health classes of Spring Boot 4. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(HealthIndicator.class)
    static class HealthCheck {
        @Bean
        @ConditionalOnEnabledHealthIndicator("claviger")
        @ConditionalOnMissingBean(name = "clavigerHealthIndicator")
        ClavigerHealthIndicator clavigerHealthIndicator(LockClient client) {
            return new ClavigerHealthIndicator(client);
        }
    }
}
