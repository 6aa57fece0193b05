package io.claviger.spring.internal.scheduling;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.SchedulingAwareRunnable;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.Trigger;

/**
 * Forwards the tasks of {@code @Scheduled} to the application's scheduler, and makes each run of a run-once job a
 * {@link ScheduledTaskRun}. Other tasks stay as they are: ShedLock, for one, can find its annotation by the class of a task.
 */
final class StandByScheduler implements TaskScheduler {
    private final TaskScheduler scheduler;
    private final StandByRegistry standBys;
    private final Predicate<Runnable> isJob;

    StandByScheduler(TaskScheduler scheduler, StandByRegistry standBys, Predicate<Runnable> isJob) {
        this.scheduler = scheduler;
        this.standBys = standBys;
        this.isJob = isJob;
    }

    @Override
    public Clock getClock() {
        return scheduler.getClock();
    }

    @Override
    public @Nullable ScheduledFuture<?> schedule(Runnable task, Trigger trigger) {
        return submit(task, wrapped -> scheduler.schedule(wrapped, trigger));
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, Instant startTime) {
        return submit(task, wrapped -> scheduler.schedule(wrapped, startTime));
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, Instant startTime, Duration period) {
        return submit(task, wrapped -> scheduler.scheduleAtFixedRate(wrapped, startTime, period));
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, Duration period) {
        return submit(task, wrapped -> scheduler.scheduleAtFixedRate(wrapped, period));
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, Instant startTime, Duration delay) {
        return submit(task, wrapped -> scheduler.scheduleWithFixedDelay(wrapped, startTime, delay));
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, Duration delay) {
        return submit(task, wrapped -> scheduler.scheduleWithFixedDelay(wrapped, delay));
    }

    private <F extends @Nullable ScheduledFuture<?>> F submit(Runnable code, Function<Runnable, F> submission) {
        if (!isJob.test(code)) {
            return submission.apply(code);
        }
        AtomicReference<@Nullable Future<?>> schedule = new AtomicReference<>();
        F submitted = submission.apply(new ResumableTask(code, schedule, Optional.empty()));
        schedule.set(submitted);
        return submitted;
    }

    /** A task of the application. It keeps its name, and the qualifier that selects its scheduler. */
    final class ResumableTask implements SchedulingAwareRunnable {
        private final Runnable code;
        private final AtomicReference<@Nullable Future<?>> schedule;
        private final Optional<StandByJob> resumed;

        private ResumableTask(
                Runnable code, AtomicReference<@Nullable Future<?>> schedule, Optional<StandByJob> resumed) {
            this.code = code;
            this.schedule = schedule;
            this.resumed = resumed;
        }

        @Override
        public void run() {
            if (resumed.filter(StandByJob::isWithdrawn).isEmpty()) {
                new ScheduledTaskRun(this, standBys, resumed).run(code);
            }
        }

        /** Returns whether the application has cancelled the schedule of this task. */
        boolean isCancelled() {
            Future<?> submitted = schedule.get();
            return submitted != null && submitted.isCancelled();
        }

        /** Runs this task once more, as soon as its scheduler has a thread. It throws if the scheduler refuses. */
        void resume(StandByJob standBy) {
            // This time has passed, whatever clock the scheduler has.
            scheduler.schedule(new ResumableTask(code, schedule, Optional.of(standBy)), Instant.EPOCH);
        }

        @Override
        public boolean isLongLived() {
            return code instanceof SchedulingAwareRunnable aware && aware.isLongLived();
        }

        @Override
        public @Nullable String getQualifier() {
            return code instanceof SchedulingAwareRunnable aware ? aware.getQualifier() : null;
        }

        @Override
        public String toString() {
            return code.toString();
        }
    }
}
