package io.claviger.once;

import io.claviger.internal.FailureReason;
import io.claviger.internal.JobAndPoolNames;
import io.claviger.internal.UrlEncodedFields;
import io.claviger.kv.Entry;
import io.claviger.kv.PutOptions;
import io.claviger.kv.Value;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Comparator;
import java.util.Optional;

/**
 * The record of a run, with the fields that only the check of jobs uses. They never decide whether a job runs.
 *
 * <p>Internal; may change in any release.
 *
 * @param occurrence empty if the job is not periodic. Its retention is not stored
 * @param maxAttempts the number of attempts that the last host has allowed; 0 if that is unknown
 * @param deadline the end of the attempt's time limit
 * @param reason the {@link FailureReason} of a failed attempt
 */
public record JobRunRecord(
        JobRun run,
        Optional<Occurrence> occurrence,
        int maxAttempts,
        Optional<Instant> deadline,
        boolean watched,
        Optional<String> reason) {
    /** A time that is further ahead comes from a wrong clock. */
    static final Duration MAX_CLOCK_DIFFERENCE = Duration.ofHours(1);

    /** The zone in which each day ends last. */
    private static final ZoneOffset LAST_ZONE = ZoneOffset.ofHours(-12);

    /** Covers what the end of an attempt adds, except a result: its state, duration, status and time to keep. */
    private static final String PADDING = "_".repeat(70);

    private static final String KEEP = "keep_ms";
    private static final String REASON = "reason";

    /** Creates a record without a reason. */
    public JobRunRecord(
            JobRun run, Optional<Occurrence> occurrence, int maxAttempts, Optional<Instant> deadline, boolean watched) {
        this(run, occurrence, maxAttempts, deadline, watched, Optional.empty());
    }

    /** Returns the reason in the record of a failed run. */
    static Optional<String> reasonOf(Entry record) {
        return of(record).flatMap(JobRunRecord::reason);
    }

    /** Returns a stored run without its reason. It keeps the fields that this version does not know. */
    static Value removeReason(Value stored) {
        return Value.text(new String(stored.asBytes(), StandardCharsets.UTF_8).replaceAll("&" + REASON + "=[^&]*", ""));
    }

    /**
     * Returns whether a record is that of a run with a key of the caller, if it is that of a run at all. All other
     * records of a job expire, and have no time to keep.
     */
    public static boolean hasKeyOfCaller(Entry record) {
        return record.timeLeft().isEmpty()
                || new String(record.value().asBytes(), StandardCharsets.ISO_8859_1).contains("&" + KEEP + "=");
    }

    /** Returns how long the record of an ended run with a key of the caller is kept; empty for any other record. */
    static Optional<Duration> keepOf(Entry record) {
        try {
            return UrlEncodedFields.read(record.value().asBytes(), JobRun.FORMAT)
                    .optional(KEEP)
                    .map(millis -> Occurrence.min(JobRecordFields.nearestDuration(millis), PutOptions.MAX_TIME_TO_LIVE))
                    .filter(time -> !time.isZero());
        } catch (IllegalArgumentException unreadable) {
            return Optional.empty();
        }
    }

    /** Reads a record, without its result. Returns empty if it is not that of a run. */
    public static Optional<JobRunRecord> of(Entry record) {
        return JobAndPoolNames.ofOnceRecord(record.key())
                .flatMap(parts ->
                        of(parts, record.value().asBytes(), record.timeLeft().isPresent()));
    }

    static Optional<JobRunRecord> of(JobAndPoolNames.ParsedName parts, byte[] value, boolean expires) {
        try {
            UrlEncodedFields fields = UrlEncodedFields.read(value, JobRun.FORMAT);
            JobRun run = JobRun.of(parts, fields);
            Optional<Occurrence> occurrence =
                    fields.optional("schedule").map(present -> JobRecordFields.occurrence(run.key(), fields));
            boolean isKept = fields.optional(KEEP).isPresent();
            return Optional.of(new JobRunRecord(
                                    run,
                                    occurrence.or(() -> expires && !isKept ? ofKey(run) : Optional.empty()),
                                    fields.optional("max_attempts")
                                            .map(Integer::parseInt)
                                            .orElse(0),
                                    fields.optional("deadline_ms").map(JobRecordFields::time),
                                    isKept || !fields.all("watched").contains("false"),
                                    fields.optional(REASON)
                                            .filter(text -> run.state() == JobRun.State.FAILED && !text.isBlank())
                                            .map(present -> JobRecordFields.text(fields, REASON)))
                            .withoutResult())
                    .filter(read -> Occurrence.isPlausible(read.end()));
        } catch (IllegalArgumentException | ArithmeticException | DateTimeException unreadable) {
            return Optional.empty();
        }
    }

    /** A client of 0.1.0 records no period. Its key shows the period, but not the zone. */
    private static Optional<Occurrence> ofKey(JobRun run) {
        for (CalendarPeriod period : CalendarPeriod.values()) {
            Optional<ZonedDateTime> start = period.startOf(run.key())
                    .map(local -> local.atZone(period == CalendarPeriod.HOUR ? ZoneOffset.UTC : LAST_ZONE));
            if (start.isPresent()) {
                // The period had begun when its run started.
                Instant latest = start.get().toInstant();
                return Optional.of(new Occurrence(
                        run.key(),
                        period.word(),
                        "",
                        latest.isAfter(run.started()) ? run.started() : latest,
                        period.start(start.get(), 1),
                        period.start(start.get(), 2),
                        Duration.ZERO));
            }
        }
        return Optional.empty();
    }

    /** Returns the order of runs, the oldest first. A run from the future would hide all others, so it comes first. */
    public static Comparator<JobRunRecord> order(Instant now) {
        Instant future = now.plus(MAX_CLOCK_DIFFERENCE);
        return Comparator.comparing((JobRunRecord record) -> record.sortTime().isBefore(future))
                .thenComparing(JobRunRecord::sortTime)
                .thenComparing(record -> record.run.key());
    }

    /** Returns the start, moved into its occurrence, so that a late repetition does not become the newest run. */
    private Instant sortTime() {
        Instant started = run.started();
        return occurrence
                .map(own -> started.isBefore(own.start())
                        ? own.start()
                        : started.isBefore(own.next()) ? started : own.next().minusMillis(1))
                .orElse(started);
    }

    Instant end() {
        return run.started().plus(run.duration().orElse(Duration.ZERO));
    }

    boolean hasKeyOf(JobRunRecord other) {
        return run.key().equals(other.run.key());
    }

    JobRunRecord endedAs(JobRun ended) {
        return new JobRunRecord(ended, occurrence, maxAttempts, Optional.empty(), watched);
    }

    JobRunRecord in(Optional<Occurrence> other) {
        return new JobRunRecord(run, other, maxAttempts, deadline, watched, reason);
    }

    JobRunRecord withReason(Optional<String> other) {
        return new JobRunRecord(run, occurrence, maxAttempts, deadline, watched, other);
    }

    JobRunRecord withoutResult() {
        JobRun bare = run.ended(run.state(), run.duration(), run.exitStatus(), Optional.empty());
        return new JobRunRecord(bare, occurrence, maxAttempts, deadline, watched, reason);
    }

    String encoded() {
        return fields(watched).encoded();
    }

    /** Returns the record of an attempt, so large that a full store still accepts its success (SPEC O28). */
    String encodedWithReserve() {
        return fields(watched).add("padding", PADDING).encoded();
    }

    /** Versions up to 0.3.0 take an expiring run with a date as its key for a periodic one, unless it is unwatched. */
    String encodedToKeepFor(Duration time) {
        return fields(false).add(KEEP, time.toMillis()).encoded();
    }

    private UrlEncodedFields fields(boolean isWatched) {
        UrlEncodedFields fields = run.fields().add("max_attempts", maxAttempts);
        occurrence.ifPresent(own -> JobRecordFields.add(fields, own));
        deadline.ifPresent(end -> fields.add("deadline_ms", end.toEpochMilli()));
        reason.ifPresent(text -> fields.add(REASON, text));
        return isWatched ? fields : fields.add("watched", false);
    }
}
