package io.claviger.once;

import io.claviger.internal.text.ClientLabel;
import io.claviger.internal.text.UrlEncodedFields;
import io.claviger.kv.Value;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The record of a start with information that the job's runs lack (SPEC O19).
 *
 * @param time the start, by the clock of its host
 * @param declared whether the host has only announced the schedule, so that no run of this occurrence is expected
 * @param error why the job could not start
 * @param status the exit status of a command that could not start
 * @param idle the starts of this occurrence that were far from their schedule, and did nothing
 * @param shared whether the run of a host with another period or zone has counted for this occurrence
 */
record JobStartRecord(
        Occurrence occurrence,
        String host,
        Instant time,
        boolean declared,
        Optional<String> error,
        OptionalInt status,
        Optional<JobStatus.IdleStarts> idle,
        boolean shared) {
    private static final int FORMAT = 1;

    /** Returns a start of this host that has not failed. */
    static JobStartRecord begun(Occurrence own, Instant time, Optional<JobStatus.IdleStarts> idle) {
        return new JobStartRecord(
                own, ClientLabel.host(), time, false, Optional.empty(), OptionalInt.empty(), idle, false);
    }

    /** Returns the record with which this host announces its schedule. */
    static JobStartRecord declaration(Occurrence own, Instant time, boolean shared) {
        return new JobStartRecord(
                own, ClientLabel.host(), time, true, Optional.empty(), OptionalInt.empty(), Optional.empty(), shared);
    }

    /** Returns empty if the value is damaged or has a newer format. */
    static Optional<JobStartRecord> of(Value value) {
        try {
            UrlEncodedFields fields = UrlEncodedFields.read(value.asBytes(), FORMAT);
            return Optional.of(new JobStartRecord(
                    JobRecordFields.occurrence(JobRecordFields.longText(fields, "key"), fields),
                    JobRecordFields.text(fields, "host"),
                    JobRecordFields.time(fields.text("started_ms")),
                    fields.all("declared").contains("true"),
                    fields.optional("error").map(present -> JobRecordFields.text(fields, "error")),
                    fields.optional("status").stream()
                            .mapToInt(Integer::parseInt)
                            .findFirst(),
                    fields.optional("idle")
                            .map(count -> new JobStatus.IdleStarts(
                                    Math.max(1, Integer.parseInt(count)),
                                    JobRecordFields.text(fields, "idle_host"),
                                    JobRecordFields.time(fields.text("idle_ms")))),
                    fields.all("shared").contains("true")));
        } catch (IllegalArgumentException unreadable) {
            return Optional.empty();
        }
    }

    /** The fields {@code state} and {@code attempts} must stay absent, or older clients would take this for a run. */
    Value encoded() {
        UrlEncodedFields fields = JobRecordFields.add(
                        UrlEncodedFields.ofFormat(FORMAT).add("key", occurrence.key()), occurrence)
                .add("host", host)
                .add("started_ms", time.toEpochMilli());
        if (declared) {
            fields.add("declared", true);
        }
        if (shared) {
            fields.add("shared", true);
        }
        error.ifPresent(text -> fields.add("error", JobRecordFields.truncate(text, JobRecordFields.MAX_TEXT_LENGTH)));
        status.ifPresent(number -> fields.add("status", number));
        idle.ifPresent(starts -> fields.add("idle", starts.count())
                .add("idle_host", starts.host())
                .add("idle_ms", starts.last().toEpochMilli()));
        return Value.text(fields.encoded());
    }

    /** Returns when this start should have become a run: after the tolerance, or at the end of its period. */
    Instant runDue() {
        if (!occurrence.isScheduled()) {
            return occurrence.next();
        }
        return (time.isAfter(occurrence.start()) ? time : occurrence.start()).plus(occurrence.tolerance());
    }

    /** Returns a run without attempts, which stands for this start. */
    JobRunRecord asRun(String name) {
        JobRun run = new JobRun(
                name,
                occurrence.key(),
                error.isPresent() ? JobRun.State.FAILED : JobRun.State.ABANDONED,
                0,
                host,
                0,
                time,
                Optional.<Duration>empty(),
                status,
                Optional.empty());
        return new JobRunRecord(run, Optional.of(occurrence), 0, Optional.empty(), true);
    }
}
