package io.claviger.spi;

import java.time.LocalDateTime;
import java.util.function.UnaryOperator;

/**
 * Reads a cron schedule from the record of a job. This module has no parser, so the command line and the starter for
 * Spring, which write these schedules, each provide theirs as a service.
 */
public interface CronScheduleReader {
    /**
     * Returns the function that finds the first matching local time after another one.
     *
     * @param expression five fields in lower case, or six with seconds
     * @throws IllegalArgumentException if this parser does not accept it
     */
    UnaryOperator<LocalDateTime> read(String expression);
}
