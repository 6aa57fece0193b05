package io.claviger.server.admin;

import io.claviger.once.CalendarPeriod;
import io.claviger.once.Occurrence;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Optional;

/** Derives the tolerance that a job was started with from its due time, since its record has only that. */
final class ConfiguredTolerance {
    private static final Duration MAX_ZONE_OFFSET = Duration.ofHours(14);

    private ConfiguredTolerance() {}

    /** Returns zero for the default. Returns empty if no tolerance is known to give this due time. */
    static Optional<Duration> of(Occurrence own) {
        try {
            if (own.isScheduled()) {
                return between(Occurrence.at(own.start(), own.next()), own);
            }
            CalendarPeriod period = CalendarPeriod.parse(own.schedule());
            return inItsZone(period, own)
                    .map(standard -> between(standard, own))
                    .orElseGet(() -> endsOnTime(period, own) ? Optional.of(Duration.ZERO) : Optional.empty());
        } catch (IllegalArgumentException | DateTimeException implausible) {
            // Any client of the job can write its record.
            return Optional.empty();
        }
    }

    private static Optional<Duration> between(Occurrence standard, Occurrence own) {
        if (standard.due().equals(own.due())) {
            return Optional.of(Duration.ZERO);
        }
        return Optional.of(Duration.between(standard.expected(), own.due()))
                .filter(time -> time.compareTo(Duration.ZERO) > 0 && time.compareTo(Occurrence.MAX_TOLERANCE) <= 0);
    }

    private static Optional<Occurrence> inItsZone(CalendarPeriod period, Occurrence own) {
        try {
            ZoneId zone = period == CalendarPeriod.HOUR ? ZoneOffset.UTC : ZoneId.of(own.zone());
            return Optional.of(Occurrence.of(period, own.start().atZone(zone)))
                    .filter(standard -> standard.next().equals(own.next()));
        } catch (DateTimeException unknownZone) {
            return Optional.empty();
        }
    }

    /** Without the rules of the zone, a longer period cannot be told from a tolerance. So this finds only the default. */
    private static boolean endsOnTime(CalendarPeriod period, Occurrence own) {
        Instant withinNext = own.next().plus(MAX_ZONE_OFFSET);
        Occurrence next = Occurrence.of(period, withinNext.atZone(ZoneOffset.UTC));
        return Duration.between(next.start(), next.next()).equals(Duration.between(own.next(), own.due()));
    }
}
