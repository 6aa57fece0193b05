package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.CurrentLeases;
import io.claviger.spring.autoconfigure.ClavigerAutoConfiguration;
import io.claviger.spring.other.PackagePrivateJob;
import jakarta.annotation.PostConstruct;
import jakarta.annotation.PreDestroy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mockito.Mockito;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.BeanNameAware;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;

/** Tests the refusal of the methods that Spring itself would call without their lock. */
@Timeout(60)
class UnlockedCallsTest {
    /** Whether Spring's call of each method had its lock. */
    private static final Map<String, Boolean> LOCKED = new TreeMap<>();

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(ClavigerAutoConfiguration.class))
            .withPropertyValues("claviger.url=local:start");

    @BeforeEach
    void forget() {
        LOCKED.clear();
    }

    private static void called(String method) {
        LOCKED.put(method, !CurrentLeases.get().isEmpty());
    }

    private static List<String> refusal(ApplicationContextRunner application) {
        List<String> mistakes = new ArrayList<>();
        application.run(context -> mistakes.addAll(LockedBeans.mistakes(context.getStartupFailure())));
        return mistakes;
    }

    static class Callbacks
            implements InitializingBean,
                    DisposableBean,
                    BeanNameAware,
                    SmartInitializingSingleton,
                    ApplicationListener<ContextRefreshedEvent> {
        @Autowired
        @Locked("a")
        public void inject(Environment unused) {
            called("Callbacks.inject");
        }

        @Override
        @Locked("a")
        public void setBeanName(String name) {
            called("Callbacks.setBeanName");
        }

        @PostConstruct
        @Locked(value = "a", once = "v1")
        public void migrate() {
            called("Callbacks.migrate");
        }

        @Override
        @Locked("a")
        public void afterPropertiesSet() {
            called("Callbacks.afterPropertiesSet");
        }

        @Locked("a")
        public void open() {
            called("Callbacks.open");
        }

        @Override
        @Locked("a")
        public void afterSingletonsInstantiated() {
            called("Callbacks.afterSingletonsInstantiated");
        }

        @Override
        @Locked("a")
        public void onApplicationEvent(ContextRefreshedEvent event) {
            called("Callbacks.onApplicationEvent");
        }

        @EventListener(ContextRefreshedEvent.class)
        @Locked("a")
        public void refreshed() {
            called("Callbacks.refreshed");
        }

        @PreDestroy
        @Locked("a")
        public void flush() {
            called("Callbacks.flush");
        }

        @Override
        @Locked("a")
        public void destroy() {
            called("Callbacks.destroy");
        }

        @Locked("a")
        public void end() {
            called("Callbacks.end");
        }
    }

    static class Closing implements AutoCloseable {
        @Override
        @Locked("a")
        public void close() {
            called("Closing.close");
        }

        @Locked("a")
        public void shutdown() {
            called("Closing.shutdown");
        }
    }

    static class Pool {
        @Locked("a")
        public void shutdown() {
            called("Pool.shutdown");
        }
    }

    static class Early {
        @Locked("a")
        public void work() {
            called("Early.work");
        }
    }

    record NeedsEarly(Early early) implements BeanPostProcessor, Ordered {
        @Override
        public int getOrder() {
            return 0;
        }
    }

    static class Finished {
        @Locked("a")
        public void work() {
            called("Finished.work");
        }

        /** The starter refuses this only in a bean that it proxies. */
        @Locked("a")
        final void refused() {
            called("Finished.refused");
        }
    }

    interface Warming extends InitializingBean {
        @Override
        void afterPropertiesSet();

        @PostConstruct
        default void warm() {}
    }

    static class Service implements SmartLifecycle, Warming {
        private boolean runs;

        @Override
        @Locked("a")
        public void afterPropertiesSet() {
            called("Service.afterPropertiesSet");
        }

        @Override
        @Locked("a")
        public void warm() {
            called("Service.warm");
        }

        @Override
        @Locked("a")
        public void start() {
            runs = true;
            called("Service.start");
        }

        @Override
        @Locked("a")
        public void stop() {
            runs = false;
            called("Service.stop");
        }

        @Override
        public boolean isRunning() {
            return runs;
        }
    }

    static class Heir extends PackagePrivateJob {}

    @Configuration
    static class Beans {
        @Bean(initMethod = "open", destroyMethod = "end")
        Callbacks callbacks() {
            return new Callbacks();
        }

        @Bean
        @Locked("a")
        Pool pool() {
            called("Beans.pool");
            return new Pool();
        }
    }

    static class NeededEarly {
        @Bean
        static Early early() {
            return new Early();
        }

        @Bean
        static NeedsEarly needsEarly(Early early) {
            return new NeedsEarly(early);
        }
    }

    @Test
    void oneStartNamesEachCallback_beforeAnyHasRunWithoutItsLock() {
        List<String> mistakes = refusal(runner.withUserConfiguration(Beans.class)
                .withBean(Closing.class)
                .withBean(Heir.class)
                .withBean(Service.class));

        assertThat(mistakes)
                .allMatch(line -> line.matches(".*(runLocked|public).*"))
                .map(line -> line.replaceFirst(".*[ .](\\w+\\.\\w+) takes no lock.*", "$1"))
                .containsExactlyInAnyOrder(
                        "Callbacks.inject",
                        "Callbacks.setBeanName",
                        "Callbacks.migrate",
                        "Callbacks.afterPropertiesSet",
                        "Callbacks.open",
                        "Callbacks.flush",
                        "Callbacks.destroy",
                        "Callbacks.end",
                        "Closing.close",
                        "Pool.shutdown",
                        "PackagePrivateJob.work",
                        "Service.afterPropertiesSet",
                        "Service.warm",
                        "Service.stop");
        assertThat(LOCKED).doesNotContainValue(false);
    }

    @Test
    void beansWithoutAProxyAreRefused() {
        assertThat(refusal(runner.withUserConfiguration(NeededEarly.class)
                        .withInitializer(
                                context -> context.getBeanFactory().registerSingleton("finished", new Finished()))))
                .allMatch(line -> line.contains("has no proxy of Claviger"))
                .anyMatch(line -> line.contains("Early.work"))
                .anyMatch(line -> line.contains("Finished.work"));
    }

    @Test
    void soAreTheBeansOfAContextWithoutTheStarter() {
        try (GenericApplicationContext parent = new AnnotationConfigApplicationContext(Early.class)) {
            assertThat(refusal(runner.withParent(parent)))
                    .singleElement()
                    .asString()
                    .contains("Early.work takes no lock");
        }
        runner.run(context -> assertThat(refusal(
                        new ApplicationContextRunner().withParent(context).withBean(Pool.class)))
                .singleElement()
                .asString()
                .contains("Pool.shutdown takes no lock"));
    }

    static class Harmless {
        @Bean
        FactoryBean<Closing> product() {
            return new FactoryBean<>() {
                @Override
                public Closing getObject() {
                    return new Closing();
                }

                @Override
                public Class<?> getObjectType() {
                    return Closing.class;
                }
            };
        }

        @Bean(destroyMethod = "")
        Closing unmanaged() {
            return new Closing();
        }

        @Bean
        @Scope(value = BeanDefinition.SCOPE_PROTOTYPE, proxyMode = ScopedProxyMode.TARGET_CLASS)
        Pool scoped() {
            return new Pool();
        }

        @Bean
        Early wrapped() {
            return new Early();
        }

        @Bean
        static BeanPostProcessor wrapper() {
            return new BeanPostProcessor() {
                @Override
                public Object postProcessAfterInitialization(Object bean, String name) {
                    if (!name.equals("wrapped")) {
                        return bean;
                    }
                    ProxyFactory outer = new ProxyFactory(bean);
                    outer.setProxyTargetClass(true);
                    return outer.getProxy();
                }
            };
        }
    }

    @Test
    void otherProxiesAndMocksAreAccepted() {
        runner.withUserConfiguration(Harmless.class)
                .withBean("declaredMock", Closing.class, () -> Mockito.mock(Closing.class))
                .withInitializer(
                        context -> context.getBeanFactory().registerSingleton("mock", Mockito.mock(Finished.class)))
                .run(context -> {
                    assertThat(context.getBean("product")).isInstanceOf(Closing.class);
                    context.getBean("scoped", Pool.class).shutdown();
                    context.getBean(Early.class).work();
                });

        assertThat(LOCKED).isEqualTo(Map.of("Pool.shutdown", true, "Early.work", true));
    }
}
