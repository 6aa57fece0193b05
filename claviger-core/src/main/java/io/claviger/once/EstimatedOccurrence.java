package io.claviger.once;

import io.claviger.internal.CronScheduleReader;
import java.time.Instant;
import java.time.ZoneId;
import java.time.zone.ZoneRules;
import java.util.List;
import java.util.Optional;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.stream.Stream;

/**
 * The occurrence of a run whose caller has named its key, and so has recorded no next time.
 *
 * @param estimate has a gap of earlier runs
 * @param recorded an occurrence with the same schedule that a host has computed
 */
record EstimatedOccurrence(Occurrence estimate, Occurrence recorded) {
    private static final List<CronScheduleReader> READERS = loadReaders();

    private static List<CronScheduleReader> loadReaders() {
        try {
            return ServiceLoader.load(CronScheduleReader.class, CronScheduleReader.class.getClassLoader()).stream()
                    .map(ServiceLoader.Provider::get)
                    .toList();
        } catch (ServiceConfigurationError removedByAMinimizer) {
            return List.of();
        }
    }

    /** Returns the occurrence with the next time of its cron schedule, or the estimate if no parser can read that. */
    Occurrence corrected() {
        return READERS.stream()
                .filter(reader -> recorded.isScheduled() && !recorded.schedule().isEmpty())
                .flatMap(reader -> nextTime(reader).stream())
                .findFirst()
                .map(next -> new Occurrence(
                        estimate.key(),
                        estimate.schedule(),
                        estimate.zone(),
                        estimate.start(),
                        next,
                        next.plus(estimate.tolerance()),
                        estimate.retention()))
                .orElse(estimate);
    }

    private Optional<Instant> nextTime(CronScheduleReader reader) {
        try {
            ZoneRules rules = ZoneId.of(recorded.zone()).getRules();
            CronTimetable times = new CronTimetable(
                    Stream.of(recorded.schedule().split("; ", -1))
                            .map(text -> new CronTimetable.CronLine(text, reader.read(text), rules::getOffset))
                            .toList(),
                    recorded.zone());
            // Cron and Spring read some schedules differently, so the parser must agree with the host.
            return times.after(recorded.start()).equals(recorded.next())
                    ? Optional.of(times.after(estimate.start()))
                    : Optional.empty();
        } catch (RuntimeException unreadable) {
            // Any client can write the record, which must not end the check of other jobs (SPEC O18).
            return Optional.empty();
        }
    }
}
