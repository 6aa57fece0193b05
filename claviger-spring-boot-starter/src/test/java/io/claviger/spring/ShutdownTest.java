package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.spring.autoconfigure.ClavigerAutoConfiguration;
import jakarta.annotation.PreDestroy;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.config.DestructionAwareBeanPostProcessor;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.task.TaskExecutionAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/** Work under a lock keeps that lock while the application shuts down. */
@Timeout(60)
class ShutdownTest {
    private static final String NAME = "export";

    private final String url = "local:" + UUID.randomUUID();
    private final LockClient otherNode = LockClient.connect(url);
    private final List<String> events = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> started = new CompletableFuture<>();
    private final CompletableFuture<Void> awaited = new CompletableFuture<>();
    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(ClavigerAutoConfiguration.class))
            .withPropertyValues("claviger.url=" + url);

    @AfterEach
    void close() {
        otherNode.close();
    }

    static class Jobs {
        @Locked(NAME)
        public void run(Runnable work) {
            work.run();
        }
    }

    /** A scheduler that waits for its tasks. */
    private final class Scheduler extends ThreadPoolTaskScheduler {
        private static final long serialVersionUID = 1L;

        Scheduler() {
            setWaitForTasksToCompleteOnShutdown(true);
            setAwaitTerminationSeconds(60);
        }

        @Override
        public void shutdown() {
            awaited.complete(null);
            super.shutdown();
        }
    }

    /** The ways to work under the lock. */
    interface Way extends BiConsumer<ApplicationContext, Runnable> {}

    private static void locked(ApplicationContext context, Runnable work) {
        context.getBean(Jobs.class).run(work);
    }

    static Stream<Named<Way>> ways() {
        return Stream.of(
                Named.of("@Locked", ShutdownTest::locked),
                Named.of(
                        "ShedLock",
                        (context, work) -> new DefaultLockingTaskExecutor(context.getBean(LockProvider.class))
                                .executeWithLock(
                                        work,
                                        new LockConfiguration(
                                                Instant.now(), NAME, Duration.ofHours(1), Duration.ZERO))),
                Named.of("registry", (context, work) -> {
                    var lock = context.getBean(ClavigerLockRegistry.class).obtain(NAME);
                    lock.lock();
                    try {
                        work.run();
                    } finally {
                        lock.unlock();
                    }
                }));
    }

    private void noteLock() {
        events.add(otherNode.holders(NAME).isEmpty() ? "free" : "held");
    }

    /** Starts a job that ends when its executor waits for it, and shuts the application down. */
    private void assertJobKeepsItsLock(ApplicationContextRunner application, Way way) {
        application.withBean(Jobs.class).run(context -> {
            ApplicationContext source = context.getSourceApplicationContext();
            context.getBean(Executor.class)
                    .execute(() -> way.accept(source, () -> {
                        started.complete(null);
                        awaited.join();
                        noteLock();
                    }));
            started.get();
        });
        assertThat(events).containsExactly("held");
    }

    @ParameterizedTest
    @MethodSource("ways")
    void aSchedulerWaitsForItsJob(Way way) {
        assertJobKeepsItsLock(runner.withBean(Scheduler.class, Scheduler::new), way);
    }

    @Test
    void theExecutorOfSpringBootWaitsForItsJob() {
        DestructionAwareBeanPostProcessor watch = (bean, name) -> {
            if (bean instanceof Executor) {
                awaited.complete(null);
            }
        };
        assertJobKeepsItsLock(
                runner.withConfiguration(AutoConfigurations.of(TaskExecutionAutoConfiguration.class))
                        .withInitializer(context -> context.getBeanFactory().addBeanPostProcessor(watch))
                        .withBean(
                                "early",
                                Object.class,
                                Object::new,
                                bean -> bean.setDependsOn("applicationTaskExecutor"))
                        .withPropertyValues(
                                "spring.task.execution.shutdown.await-termination=true",
                                "spring.task.execution.shutdown.await-termination-period=60s"),
                ShutdownTest::locked);
    }

    @Test
    void theClientOfTheApplicationOutlivesTheJobButNotItsOwnDependencies() {
        DisposableBean connection = () -> events.add("connection closed");
        runner.withBean("scheduler", Scheduler.class, Scheduler::new)
                .withBean("first", DisposableBean.class, () -> () -> events.add("first"))
                .withBean("connection", DisposableBean.class, () -> connection)
                .withBean("second", DisposableBean.class, () -> () -> events.add("second"))
                .withBean(
                        LockClient.class,
                        () -> LockClient.connect(url),
                        client -> client.setDependsOn("connection", "scheduler"))
                .withBean("third", DisposableBean.class, () -> () -> events.add("third"))
                .withBean(Jobs.class)
                .run(context -> {
                    Jobs jobs = context.getBean(Jobs.class);
                    context.getBean(Executor.class)
                            .execute(() -> jobs.run(() -> {
                                started.complete(null);
                                awaited.join();
                                noteLock();
                            }));
                    started.get();
                });
        assertThat(events).containsExactly("third", "second", "first", "held", "connection closed");
    }

    /** Works under the lock when it is destroyed. */
    final class LastWords {
        @Autowired
        @SuppressWarnings("NullAway.Init") // Spring sets it
        Jobs jobs;

        @PreDestroy
        void write() {
            jobs.run(ShutdownTest.this::noteLock);
        }
    }

    private ApplicationContextRunner withLastWords() {
        return runner.withBean(Jobs.class).withBean(LastWords.class, LastWords::new);
    }

    @Test
    void aBeanTakesTheFirstLockWhenItIsDestroyed() {
        withLastWords().run(context -> {});
        withLastWords()
                .withBean(LazyInitializationBeanFactoryPostProcessor.class)
                .run(context -> context.getBean(LastWords.class));
        assertThat(events).containsExactly("held", "held");
    }

    @Test
    void aFailedStartHasTheSameOrder() {
        withLastWords()
                .withBean(SmartInitializingSingleton.class, () -> () -> {
                    throw new IllegalStateException("cannot start");
                })
                .run(context -> assertThat(context).hasFailed());
        assertThat(events).containsExactly("held");
    }

    @Test
    void theClientIsClosedInTheEnd() {
        runner.run(context -> context.getBean(LockClient.class).lock(NAME).acquire());
        assertThat(otherNode.holders(NAME)).isEmpty();
    }

    @Test
    void removingTheClientLeavesTheApplicationRunning() {
        runner.withBean(DisposableBean.class, () -> () -> events.add("destroyed"))
                .run(context -> {
                    ((DefaultListableBeanFactory) context.getBeanFactory()).destroySingleton("lockClient");
                    assertThat(events).isEmpty();
                });
    }
}
