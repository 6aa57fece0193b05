package io.claviger.spring.autoconfigure;

import io.claviger.LockClient;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.core.PriorityOrdered;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.core.task.TaskExecutor;
import org.springframework.scheduling.concurrent.ExecutorConfigurationSupport;

/**
 * Destroys all other beans before a {@link LockClient}, so that their work at shutdown keeps its locks.
 *
 * <p>Spring destroys a bean after those that depend on it. But any bean can work under a lock without such a dependency:
 * an executor that waits for its tasks, or a method with {@code @PreDestroy}. So this bean depends on every client, and
 * destroys the others when Spring destroys it. It keeps Spring's order, the newest first. The beans that a client
 * depends on outlive it, as usual.
 */
final class ShutdownOrderPostProcessor implements BeanPostProcessor, PriorityOrdered, DisposableBean {
    static final String BEAN = "clavigerShutdownOrder";

    private final ConfigurableApplicationContext context;
    private final DefaultListableBeanFactory beans;

    /** The names of the beans, the oldest first. Guarded by this, like the field below. */
    private final Set<String> created = new LinkedHashSet<>();

    private final Set<String> clients = new HashSet<>();

    ShutdownOrderPostProcessor(ConfigurableApplicationContext context, DefaultListableBeanFactory beans) {
        this.context = context;
        this.beans = beans;
    }

    @Override
    public int getOrder() {
        return Ordered.HIGHEST_PRECEDENCE;
    }

    @Override
    public synchronized Object postProcessAfterInitialization(Object bean, String name) {
        if (beans.containsBeanDefinition(name)) {
            created.add(name);
            if (bean instanceof LockClient) {
                clients.add(name);
                beans.registerDependentBean(name, BEAN);
            }
        }
        return bean;
    }

    @Override
    public void destroy() {
        if (context.isRunning() && !context.isClosed()) {
            // The application keeps running, and only its client is being removed.
            return;
        }
        List<String> newestFirst;
        Set<String> needed = new HashSet<>();
        synchronized (this) {
            newestFirst = new ArrayList<>(created);
            clients.forEach(client -> addWithDependencies(client, needed));
        }
        Collections.reverse(newestFirst);
        for (String name : newestFirst) {
            if (!needed.contains(name)) {
                beans.destroySingleton(name);
            } else if (beans.getSingleton(name) instanceof TaskExecutor executor) {
                shutDown(executor);
            }
        }
    }

    /**
     * Lets an executor wait for its tasks, although a client depends on it. If it then rejects the callbacks of the
     * client, they run on the default executor.
     */
    private static void shutDown(TaskExecutor executor) {
        if (executor instanceof ExecutorConfigurationSupport pool) {
            pool.shutdown();
        } else if (executor instanceof SimpleAsyncTaskExecutor threads) {
            threads.close();
        }
    }

    private void addWithDependencies(String name, Set<String> needed) {
        if (needed.add(name)) {
            for (String dependency : beans.getDependenciesForBean(name)) {
                addWithDependencies(dependency, needed);
            }
        }
    }
}
