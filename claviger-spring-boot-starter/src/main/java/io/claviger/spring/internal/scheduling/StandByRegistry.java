package io.claviger.spring.internal.scheduling;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.Ordered;
import org.springframework.core.PriorityOrdered;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;

/** The {@link StandByJob stand-bys} of an application. It withdraws them when the application stops or closes. Thread-safe. */
public final class StandByRegistry implements SmartLifecycle, ApplicationListener<ContextClosedEvent>, PriorityOrdered {
    private final ConfigurableApplicationContext context;
    private final Map<StandByJob.StandByKey, StandByJob> waiting = new ConcurrentHashMap<>();
    private volatile boolean stopped;

    public StandByRegistry(ConfigurableApplicationContext context) {
        this.context = context;
    }

    /**
     * Returns the configurer that lets scheduled jobs stand by. It must follow the configurers that set the application's
     * scheduler. Without such jobs, the scheduler stays as it is.
     */
    public SchedulingConfigurer configurer(BooleanSupplier hasJobs, Predicate<Runnable> isJob) {
        return (ScheduledTaskRegistrar registrar) -> {
            TaskScheduler scheduler = registrar.getScheduler();
            if (scheduler != null && hasJobs.getAsBoolean()) {
                registrar.setTaskScheduler(new StandByScheduler(scheduler, this, isJob));
            }
        };
    }

    /** Returns false, and adds nothing, if the method has a stand-by with this key. */
    boolean add(StandByJob standBy) {
        return waiting.putIfAbsent(standBy.id(), standBy) == null;
    }

    void remove(StandByJob standBy) {
        waiting.remove(standBy.id(), standBy);
    }

    /** The first listener, because others may take long. The event of a child context also arrives here. */
    @Override
    public void onApplicationEvent(ContextClosedEvent event) {
        if (event.getApplicationContext().equals(context)) {
            stop();
        }
    }

    @Override
    public int getOrder() {
        return Ordered.HIGHEST_PRECEDENCE;
    }

    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    @Override
    public void start() {
        stopped = false;
    }

    @Override
    public void stop() {
        stopped = true;
        waiting.values().forEach(StandByJob::withdraw);
    }

    @Override
    public boolean isRunning() {
        return !stopped;
    }
}
