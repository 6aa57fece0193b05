package io.claviger.spring.internal.method;

import io.claviger.spi.CronScheduleReader;
import java.time.LocalDateTime;
import java.util.function.UnaryOperator;

/** Lets the check of jobs in an application read the schedules of {@code @Scheduled}. */
public final class SpringCronReader implements CronScheduleReader {
    /** For {@link java.util.ServiceLoader}. */
    public SpringCronReader() {}

    @Override
    public UnaryOperator<LocalDateTime> read(String expression) {
        return MethodCronSchedule.readRecorded(expression);
    }
}
