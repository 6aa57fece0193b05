package io.claviger.spring.internal.scheduling;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.ScheduledFuture;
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
        return scheduler.schedule(wrapIfJob(task), trigger);
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, Instant startTime) {
        return scheduler.schedule(wrapIfJob(task), startTime);
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, Instant startTime, Duration period) {
        return scheduler.scheduleAtFixedRate(wrapIfJob(task), startTime, period);
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, Duration period) {
        return scheduler.scheduleAtFixedRate(wrapIfJob(task), period);
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, Instant startTime, Duration delay) {
        return scheduler.scheduleWithFixedDelay(wrapIfJob(task), startTime, delay);
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, Duration delay) {
        return scheduler.scheduleWithFixedDelay(wrapIfJob(task), delay);
    }

    private Runnable wrapIfJob(Runnable code) {
        return isJob.test(code) ? new ResumableTask(code, Optional.empty()) : code;
    }

    /** A task of the application. It keeps its name, and the qualifier that selects its scheduler. */
    final class ResumableTask implements SchedulingAwareRunnable {
        private final Runnable code;
        private final Optional<StandByJob> resumed;

        private ResumableTask(Runnable code, Optional<StandByJob> resumed) {
            this.code = code;
            this.resumed = resumed;
        }

        @Override
        public void run() {
            if (resumed.filter(StandByJob::isWithdrawn).isEmpty()) {
                new ScheduledTaskRun(this, standBys, resumed).run(code);
            }
        }

        /** Runs this task once more, as soon as its scheduler has a thread. It throws if the scheduler refuses. */
        void resume(StandByJob standBy) {
            // This time has passed, whatever clock the scheduler has.
            scheduler.schedule(new ResumableTask(code, Optional.of(standBy)), Instant.EPOCH);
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
