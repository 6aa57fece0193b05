package io.claviger.spring;

import io.claviger.LockClient;
import io.claviger.internal.StrayCharacters;
import io.claviger.once.CalendarPeriod;
import io.claviger.once.Once;
import java.lang.reflect.Method;
import java.time.Clock;
import java.time.ZoneId;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.Schedules;
import org.springframework.util.StringUtils;

/** The settings that make a locked method a run-once job, checked when the application starts. */
final class JobSettings {
    /** The default of {@link Locked#once} and {@link Locked#oncePer}. It is not empty, because an empty key is refused. */
    static final String UNSET = "<unset>";

    /** Finds the job of a call. */
    private interface Jobs {
        Once of(LockClient client, String name, @Nullable Object[] arguments);
    }

    private final Jobs jobs;
    private final int attempts;
    private final JobResult result;

    private JobSettings(Jobs jobs, int attempts, JobResult result) {
        this.jobs = jobs;
        this.attempts = attempts;
        this.result = result;
    }

    /**
     * Reads the settings of a method.
     *
     * @return the settings; empty if the method is not a run-once job
     * @throws IllegalArgumentException if a setting or the return type is not allowed
     */
    static Optional<JobSettings> of(
            Method method, Locked settings, UnaryOperator<String> placeholders, BeanFactory beans) {
        boolean hasKey = !settings.once().equals(UNSET);
        boolean hasPeriod = !settings.oncePer().equals(UNSET);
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
        Jobs jobs = hasKey
                ? perKey(placeholders.apply(settings.once()), method, beans)
                : perPeriod(placeholders.apply(settings.oncePer()), scheduledZone(method, placeholders), beans);
        return Optional.of(new JobSettings(jobs, settings.attempts(), new JobResult(method)));
    }

    private static Jobs perKey(String template, Method method, BeanFactory beans) {
        if (StrayCharacters.remove(template).isBlank()) {
            throw new IllegalArgumentException("the key in 'once' is empty");
        }
        if (Arrays.stream(CalendarPeriod.values()).map(Enum::name).anyMatch(template::equalsIgnoreCase)) {
            throw new IllegalArgumentException("with the key '" + template + "', the job would never run again. Write"
                    + " oncePer = \"" + template + "\". For the key itself, write {'" + template + "'}");
        }
        LockName key = new LockName(template, "key", method, beans);
        return (client, name, arguments) -> client.once(name, key.of(arguments));
    }

    private static Jobs perPeriod(String text, Optional<ZoneId> zone, BeanFactory beans) {
        CalendarPeriod period = CalendarPeriod.parse(StrayCharacters.remove(text));
        return (client, name, arguments) -> {
            Clock time = beans.getBeanProvider(Clock.class).getIfUnique(Clock::systemUTC);
            return client.oncePer(name, period).withClock(time.withZone(zone.orElseGet(ZoneId::systemDefault)));
        };
    }

    /** Returns the zone of the method's schedule. In another zone, two daily starts could fall on the same day. */
    private static Optional<ZoneId> scheduledZone(Method method, UnaryOperator<String> placeholders) {
        List<ZoneId> zones =
                AnnotatedElementUtils.getMergedRepeatableAnnotations(method, Scheduled.class, Schedules.class).stream()
                        .map(schedule -> placeholders.apply(schedule.zone()))
                        .filter(StringUtils::hasText)
                        .map(zone -> StringUtils.parseTimeZoneString(zone).toZoneId())
                        .distinct()
                        .toList();
        if (zones.size() > 1) {
            throw new IllegalArgumentException("'oncePer' needs one time zone, but @Scheduled has " + zones);
        }
        return zones.stream().findFirst();
    }

    /**
     * Returns the source of the runs of a call. Each run reads the calendar anew, because {@code @Scheduled} calls a
     * reactive method only once, and then subscribes to its result at each start.
     *
     * @throws IllegalArgumentException if the key is not allowed
     */
    Supplier<JobCall> calls(LockClient client, String name, @Nullable Object[] arguments) {
        Once job = jobs.of(client, name, arguments).withAttempts(attempts);
        return () -> new JobCall(job.withCurrentKey(), result);
    }
}
