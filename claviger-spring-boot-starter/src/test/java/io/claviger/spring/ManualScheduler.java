package io.claviger.spring;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledFuture;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/** Spring's scheduler with its one thread, except that the test decides when a repeating task is due. */
@SuppressWarnings("serial")
final class ManualScheduler extends ThreadPoolTaskScheduler {
    final List<Throwable> errors = new CopyOnWriteArrayList<>();
    final List<Runnable> repeating = new CopyOnWriteArrayList<>();

    ManualScheduler() {
        setErrorHandler(errors::add);
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, Trigger trigger) {
        return keep(task);
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, Duration period) {
        return keep(task);
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, Instant startTime, Duration delay) {
        return keep(task);
    }

    private ScheduledFuture<?> keep(Runnable task) {
        repeating.add(task);
        return schedule(() -> {}, Instant.now().plus(Duration.ofDays(1)));
    }

    /** Starts the tasks of a method, and does not wait for them. */
    void start(String method) {
        List<Runnable> tasks = repeating.stream()
                .filter(task -> task.toString().endsWith("." + method))
                .toList();
        if (tasks.isEmpty()) {
            throw new AssertionError("no task for " + method + " among " + repeating);
        }
        tasks.forEach(task -> schedule(task, Instant.EPOCH));
    }

    /** Runs the tasks of a method, and waits until the thread is free. */
    void run(String method) {
        start(method);
        drain();
    }

    /** Waits for all tasks that are due. */
    void drain() {
        submitCompletable(() -> {}).join();
    }
}
