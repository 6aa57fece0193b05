package io.claviger.spring.internal.method;

import io.claviger.once.CalendarPeriod;
import io.claviger.once.CronTimetable;
import io.claviger.once.Occurrence;
import java.lang.reflect.Method;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.annotation.Schedules;
import org.springframework.scheduling.support.CronExpression;
import org.springframework.util.StringUtils;

/** The {@code @Scheduled} annotations of a method, read as Spring's scheduler reads them. */
public final class MethodCronSchedule {
    private record CronEntry(String text, CronExpression times, Optional<ZoneId> zone, String scheduler) {}

    private final BeanFactory beans;
    private final List<CronEntry> crons = new ArrayList<>();
    private final Set<ZoneId> zones = new LinkedHashSet<>();
    private boolean disabled;

    /**
     * Reads the annotations.
     *
     * @param required whether the keys need the schedule. Otherwise a wrong expression is left to Spring's scheduler
     * @throws IllegalArgumentException if a zone is unknown, or a required schedule is missing, wrong or never fires
     */
    MethodCronSchedule(Method method, UnaryOperator<String> placeholders, BeanFactory beans, boolean required) {
        this.beans = beans;
        UnaryOperator<String> resolver = beans instanceof ConfigurableBeanFactory factory
                ? text -> Objects.toString(new EmbeddedValueResolver(factory).resolveStringValue(text), "")
                : placeholders;
        for (Scheduled schedule :
                AnnotatedElementUtils.getMergedRepeatableAnnotations(method, Scheduled.class, Schedules.class)) {
            Optional<ZoneId> zone = Optional.of(resolver.apply(schedule.zone()))
                    .filter(StringUtils::hasText)
                    .map(MethodCronSchedule::zone);
            zone.ifPresent(zones::add);
            try {
                add(resolver.apply(schedule.cron()), zone, schedule.scheduler());
            } catch (IllegalArgumentException | BeansException invalid) {
                if (required) {
                    throw new IllegalArgumentException(
                            "'cron' of @Scheduled is wrong: " + invalid.getMessage(), invalid);
                }
            }
        }
        if (zones.size() > 1) {
            throw new IllegalArgumentException("'oncePer' needs one time zone, but @Scheduled has " + zones);
        }
        if (required && crons.isEmpty() && !disabled) {
            throw new IllegalArgumentException("oncePer = \"schedule\" needs @Scheduled(cron = ...) on the same method."
                    + " The times of fixedRate and fixedDelay differ from one instance to the next");
        }
    }

    public static boolean isScheduled(Method method) {
        return !AnnotatedElementUtils.findMergedRepeatableAnnotations(method, Scheduled.class, Schedules.class)
                .isEmpty();
    }

    /** Returns whether {@code "-"} has turned off all its cron expressions. */
    boolean isDisabled() {
        return disabled && crons.isEmpty();
    }

    private void add(String text, Optional<ZoneId> zone, String scheduler) {
        if (text.equals(Scheduled.CRON_DISABLED)) {
            disabled = true;
        } else if (!text.isEmpty()) {
            CronEntry cron = new CronEntry(text, CronExpression.parse(text), zone, scheduler);
            following(cron, LocalDate.EPOCH.atStartOfDay());
            crons.add(cron);
        }
    }

    private static ZoneId zone(String name) {
        try {
            return StringUtils.parseTimeZoneString(name).toZoneId();
        } catch (IllegalArgumentException unknown) {
            throw new IllegalArgumentException(
                    "'zone' of @Scheduled is '" + name + "', which is not a time zone such as Europe/Berlin", unknown);
        }
    }

    /** Returns the clock of the job. In another zone than the schedule's, two daily starts could fall on the same day. */
    Clock clock() {
        return beans.getBeanProvider(Clock.class)
                .getIfUnique(Clock::systemUTC)
                .withZone(zones.stream().findFirst().orElseGet(ZoneId::systemDefault));
    }

    /** Returns the scheduled time that a call belongs to. */
    Occurrence scheduledTime(Clock clock, Optional<Duration> tolerance) {
        if (crons.isEmpty()) {
            throw new IllegalArgumentException(
                    "oncePer = \"schedule\" has no key, because 'cron' of @Scheduled is disabled with \"-\"");
        }
        return timetable().at(clock.instant(), tolerance);
    }

    /** Returns the period of a call, or of the scheduled time just after it. Periods without such a time are not due. */
    Occurrence period(CalendarPeriod unit, Clock clock) {
        Instant now = clock.instant();
        if (crons.isEmpty()) {
            return Occurrence.of(unit, now.atZone(clock.getZone()));
        }
        CronTimetable times = timetable();
        Instant effectiveTime = Collections.max(List.of(now, times.at(now).start()));
        Occurrence own = Occurrence.of(unit, effectiveTime.atZone(clock.getZone()));
        Occurrence next =
                Occurrence.of(unit, times.after(own.next().minusSeconds(1)).atZone(clock.getZone()));
        return new Occurrence(
                own.key(), own.schedule(), own.zone(), own.start(), next.start(), next.next(), own.retention());
    }

    private CronTimetable timetable() {
        return new CronTimetable(
                crons.stream().map(this::line).toList(), zoneOf(crons.get(0)).getId());
    }

    private CronTimetable.CronLine line(CronEntry cron) {
        // Without its second 0, the text equals that of a crontab with the same times.
        String text = CronTimetable.normalized(cron.text()).replaceFirst("^0 (?=(\\S+ ){4})", "");
        return new CronTimetable.CronLine(
                text, time -> following(cron, time), zoneOf(cron).getRules()::getOffset);
    }

    /** Reads the text of a {@link #line}. */
    static UnaryOperator<LocalDateTime> readRecorded(String text) {
        String withSeconds = text.split(" ", -1).length == 5 ? "0 " + text : text;
        CronEntry cron =
                new CronEntry(text, CronExpression.parse(withSeconds.toUpperCase(Locale.ROOT)), Optional.empty(), "");
        return time -> following(cron, time);
    }

    /**
     * Spring skips {@code 1W} if it is queried during the weekend before that day. So this method also queries from an
     * earlier day.
     */
    private static LocalDateTime following(CronEntry cron, LocalDateTime time) {
        LocalDateTime direct = next(cron, time);
        LocalDateTime fromBefore = next(cron, time.minusDays(3));
        return fromBefore.isAfter(time) && fromBefore.isBefore(direct) ? fromBefore : direct;
    }

    private static LocalDateTime next(CronEntry cron, LocalDateTime time) {
        return Optional.ofNullable(cron.times().next(time))
                .orElseThrow(() -> new IllegalArgumentException(
                        "'" + cron.text() + "' never fires. Check its day of the month and its month"));
    }

    /** Without a zone in the annotation, Spring uses that of the scheduler's clock. */
    private ZoneId zoneOf(CronEntry cron) {
        return cron.zone()
                .or(() -> schedulerOf(cron).map(TaskScheduler::getClock).map(Clock::getZone))
                .orElseGet(ZoneId::systemDefault);
    }

    private Optional<TaskScheduler> schedulerOf(CronEntry cron) {
        try {
            if (!cron.scheduler().isEmpty()) {
                return Optional.of(
                        BeanFactoryAnnotationUtils.qualifiedBeanOfType(beans, TaskScheduler.class, cron.scheduler()));
            }
            return Optional.of(beans.getBeanProvider(TaskScheduler.class)
                    .getIfUnique(() -> beans.getBean(
                            ScheduledAnnotationBeanPostProcessor.DEFAULT_TASK_SCHEDULER_BEAN_NAME,
                            TaskScheduler.class)));
        } catch (BeansException none) {
            return Optional.empty();
        }
    }
}
