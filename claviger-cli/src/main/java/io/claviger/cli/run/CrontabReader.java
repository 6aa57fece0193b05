package io.claviger.cli.run;

import io.claviger.spi.CronScheduleReader;
import java.time.LocalDateTime;
import java.util.function.UnaryOperator;

/** Lets the check of jobs, also that of the server, read the schedules of {@code --once-per}. */
public final class CrontabReader implements CronScheduleReader {
    /** For {@link java.util.ServiceLoader}. */
    public CrontabReader() {}

    @Override
    public UnaryOperator<LocalDateTime> read(String expression) {
        return CronSchedule.parse(expression)::following;
    }
}
