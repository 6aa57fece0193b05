package io.claviger.once;

import io.claviger.kv.Entry;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Follows the schedules of all runs of a job, in the order of their keys. It finds the longest gap, and two schedules that
 * keep alternating (SPEC O9). A frequent job has thousands of runs, so it reads only four fields of each, and keeps a
 * few runs. Not thread-safe.
 */
final class ScheduleHistory {
    /** A change and its reversal are two switches. */
    private static final int MIN_SWITCHES = 3;

    /** The most schedules whose rotation is noticed. */
    private static final int MAX_SCHEDULES = 8;

    /** @param times has the schedule as it is encoded, and neither a key nor a zone */
    private record Run(Occurrence times, Entry record) {}

    private @Nullable Run latest;

    /** The start of the first run since the last switch. */
    private Instant latestSince = Instant.MIN;

    /** The latest run before each of the last switches, the newest first. */
    private final Deque<Run> replaced = new ArrayDeque<>(MAX_SCHEDULES);

    private Instant replacedSince = Instant.MIN;
    private int switches;
    private Duration longestGap = Duration.ZERO;

    /** Adds the next record. One without a schedule, or with damaged times, is ignored. */
    void add(Entry record) {
        String text = new String(record.value().asBytes(), StandardCharsets.ISO_8859_1);
        if (!text.contains("&schedule=")) {
            return;
        }
        try {
            add(new Run(
                    new Occurrence(
                            "",
                            field(text, "&schedule="),
                            "",
                            JobRecordFields.time(field(text, "&scheduled_ms=")),
                            JobRecordFields.time(field(text, "&next_ms=")),
                            JobRecordFields.time(field(text, "&due_ms=")),
                            Duration.ZERO),
                    record));
        } catch (IllegalArgumentException damaged) {
            // Any client can write the record (SPEC O18).
        }
    }

    private static String field(String text, String start) {
        int at = text.indexOf(start);
        int end = text.indexOf('&', at + 1);
        return at < 0 ? "" : text.substring(at + start.length(), end < 0 ? text.length() : end);
    }

    private void add(Run run) {
        Occurrence own = run.times();
        Duration gap = Duration.between(own.start(), own.next());
        longestGap = latest != null && own.hasScheduleOf(latest.times()) ? Occurrence.max(longestGap, gap) : gap;
        if (latest == null) {
            latestSince = own.start();
        } else if (own.competesWith(latest.times())) {
            boolean returnsInTime = replaced.stream()
                    .map(Run::times)
                    .anyMatch(
                            earlier -> !own.competesWith(earlier) && own.start().isBefore(earlier.due()));
            switches = returnsInTime ? switches + 1 : 1;
            if (replaced.size() == MAX_SCHEDULES) {
                replaced.removeLast();
            }
            replaced.addFirst(latest);
            replacedSince = latestSince;
            latestSince = own.start();
        } else if (!replaced.isEmpty()
                && own.start().isAfter(replacedSince)
                && own.start().isBefore(replaced.getFirst().times().start())) {
            // The keys of weeks come after all others, so their runs do not lie between those that they interrupt.
            switches++;
        }
        latest = run;
    }

    /** Returns the longest time between two runs of the latest schedule, as its hosts have planned it. */
    Duration longestGap() {
        return longestGap;
    }

    /** Returns a sentence if two schedules alternate, and both are still expected to start the job again. */
    Optional<String> alternation(Instant now) {
        if (latest == null
                || switches < MIN_SWITCHES
                || !now.isBefore(latest.times().due())
                || !now.isBefore(replaced.getFirst().times().due())) {
            return Optional.empty();
        }
        Optional<String> other = describe(latest);
        return describe(replaced.getFirst())
                .flatMap(one -> other.map(text -> "the job runs by two schedules in turn: " + one + ", and " + text
                        + ". Give all its starts the same one"));
    }

    private static Optional<String> describe(Run run) {
        return JobRunRecord.of(run.record())
                .flatMap(record -> record.occurrence()
                        .map(own -> own.describe() + " on " + record.run().host()));
    }
}
