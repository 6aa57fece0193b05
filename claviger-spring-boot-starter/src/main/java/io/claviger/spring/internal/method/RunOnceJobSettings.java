package io.claviger.spring.internal.method;

import io.claviger.LockClient;
import io.claviger.internal.text.PeriodWords;
import io.claviger.internal.text.StrayCharacters;
import io.claviger.once.CalendarPeriod;
import io.claviger.once.JobStart;
import io.claviger.once.Occurrence;
import io.claviger.once.Once;
import io.claviger.spring.Locked;
import java.lang.reflect.Method;
import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;

/** The settings that make a locked method a run-once job, checked when the application starts. */
final class RunOnceJobSettings {
    private static final String SCHEDULE = "schedule";

    /** Finds the job of a call. */
    private interface JobFactory {
        Once of(LockClient client, String name, @Nullable Object[] arguments);
    }

    private final JobFactory jobs;
    private final Locked settings;
    private final JobResultCodec result;
    private final boolean expected;
    private final Optional<String> keyPattern;

    private RunOnceJobSettings(
            JobFactory jobs, Locked settings, JobResultCodec result, boolean expected, Optional<String> keyPattern) {
        this.jobs = jobs;
        this.settings = settings;
        this.result = result;
        this.expected = expected;
        this.keyPattern = keyPattern;
    }

    /**
     * Reads the settings of a method.
     *
     * @return the settings; empty if the method is not a run-once job
     * @throws IllegalArgumentException if a setting or the return type is not allowed
     */
    static Optional<RunOnceJobSettings> of(
            Method method,
            Locked settings,
            Optional<Duration> tolerance,
            Optional<Duration> keep,
            UnaryOperator<String> placeholders,
            BeanFactory beans) {
        boolean hasKey = !settings.once().equals(Locked.UNSET);
        boolean hasPeriod = !settings.oncePer().equals(Locked.UNSET);
        if (tolerance.isPresent() && !hasPeriod) {
            throw new IllegalArgumentException("'tolerance' needs 'oncePer'");
        }
        if (tolerance
                .filter(time -> time.isZero() || time.compareTo(Occurrence.MAX_TOLERANCE) > 0)
                .isPresent()) {
            throw new IllegalArgumentException(
                    "'tolerance' must be above 0, and up to " + Occurrence.MAX_TOLERANCE.toDays() + "d");
        }
        if (keep.isPresent() && !hasKey) {
            throw new IllegalArgumentException("'keep' needs 'once'. The runs of 'oncePer' expire by themselves");
        }
        keep.ifPresent(Once::checkKeep);
        if (!hasKey && !hasPeriod) {
            if (settings.attempts() != Once.DEFAULT_ATTEMPTS) {
                throw new IllegalArgumentException("'attempts' needs 'once' or 'oncePer'");
            }
            return Optional.empty();
        }
        if (hasKey && hasPeriod) {
            throw new IllegalArgumentException("'once' and 'oncePer' exclude each other. For a job that runs daily for"
                    + " each key, put the key into the name of the lock");
        }
        if (settings.mode() == Locked.Mode.READ || settings.capacity() != 1) {
            throw new IllegalArgumentException(
                    "a run-once job needs an exclusive lock, so it can have neither 'capacity' nor the mode READ");
        }
        if (settings.attempts() < 1) {
            throw new IllegalArgumentException("'attempts' is " + settings.attempts() + ", but must be at least 1");
        }
        if (hasKey) {
            LockNameTemplate key = key(placeholders.apply(settings.once()), method, beans);
            return Optional.of(new RunOnceJobSettings(
                    perKey(key, keep), settings, new JobResultCodec(method), false, Optional.of(key.pattern())));
        }
        Optional<CalendarPeriod> period = Optional.of(StrayCharacters.remove(placeholders.apply(settings.oncePer())))
                .filter(word -> !word.equalsIgnoreCase(SCHEDULE))
                .map(RunOnceJobSettings::period);
        MethodCronSchedule schedule = new MethodCronSchedule(method, placeholders, beans, period.isEmpty());
        return Optional.of(new RunOnceJobSettings(
                perPeriod(period, schedule, tolerance),
                settings,
                new JobResultCodec(method),
                MethodCronSchedule.isScheduled(method) && !schedule.isDisabled(),
                Optional.empty()));
    }

    /** Returns whether the job is periodic, and Spring's scheduler should start it. */
    boolean isExpected() {
        return expected;
    }

    JobIdentity identity(LockNameTemplate name) {
        return new JobIdentity(name.pattern(), keyPattern);
    }

    private static LockNameTemplate key(String template, Method method, BeanFactory beans) {
        if (StrayCharacters.remove(template).isBlank()) {
            throw new IllegalArgumentException("the key in 'once' is empty");
        }
        String period = PeriodWords.meantBy(template).orElse(null);
        if (period != null) {
            throw new IllegalArgumentException("with the key '" + template + "', the job would never run again. Write"
                    + " oncePer = \"" + period + "\". For the key itself, write {'" + template + "'}");
        }
        if (PeriodWords.isSchedule(template)) {
            throw new IllegalArgumentException("with the key '" + template + "', the job would never run again. Write"
                    + " oncePer = \"schedule\" beside @Scheduled(cron). For the key itself, write {'" + template
                    + "'}");
        }
        LockNameTemplate key = new LockNameTemplate(template, "key", method, beans);
        key.refuseUnstableTypes(method.getDeclaringClass(), type -> false);
        return key;
    }

    private static JobFactory perKey(LockNameTemplate key, Optional<Duration> keep) {
        return (client, name, arguments) -> {
            Once job = Once.of(client, name, key.evaluate(arguments));
            return keep.map(job::keptFor).orElse(job);
        };
    }

    private static JobFactory perPeriod(
            Optional<CalendarPeriod> period, MethodCronSchedule schedule, Optional<Duration> tolerance) {
        Function<Clock, Occurrence> current = period.isPresent()
                ? clock -> {
                    Occurrence own = schedule.period(period.get(), clock);
                    return tolerance.map(own::withTolerance).orElse(own);
                }
                : clock -> schedule.scheduledTime(clock, tolerance);
        return (client, name, arguments) ->
                Once.recurring(client, name, current).withClock(schedule.clock());
    }

    private static CalendarPeriod period(String word) {
        try {
            return CalendarPeriod.parse(word);
        } catch (IllegalArgumentException unknown) {
            throw new IllegalArgumentException(
                    unknown.getMessage() + " in 'oncePer', or \"schedule\" for the times of @Scheduled(cron)", unknown);
        }
    }

    /**
     * Returns the source of the runs of a call. Each run reads the calendar anew, because {@code @Scheduled} calls a
     * reactive method only once, and then subscribes to its result at each start.
     *
     * @param forCheck adds the settings that serve the check of the job
     * @throws IllegalArgumentException if the key is not allowed
     */
    RunOnceJobCall.Source calls(
            LockClient client,
            String name,
            UnaryOperator<Once> forCheck,
            @Nullable Object[] arguments,
            BooleanSupplier isShuttingDown) {
        Once counted = jobs.of(client, name, arguments)
                .withAttempts(settings.attempts())
                .withLog(RunOnceJobCall::log);
        Once job = forCheck.apply(counted);
        return byScheduler -> {
            // A direct call of a scheduled method is like a start at a terminal.
            boolean isManual = expected && !byScheduler;
            JobStart.Caller caller = new JobStart.Caller(
                    byScheduler,
                    isManual,
                    settings.skip(),
                    isShuttingDown,
                    why -> RunOnceJobCall.logIdle(why, isManual));
            return new RunOnceJobCall(job.withCurrentKey(), caller, result, client.backend());
        };
    }
}
