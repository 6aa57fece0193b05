package io.claviger.once;

import io.claviger.internal.text.UrlEncodedFields;
import io.claviger.kv.Value;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The record of a command that could not start under a key of the caller's choice (SPEC O19). Only the check of jobs
 * uses it. It is kept apart from the {@link JobStartRecord}, so that a manual start cannot replace the schedule of a
 * periodic job.
 *
 * @param time the start, by the clock of its host
 */
record KeyedStartFailureRecord(String key, String host, Instant time, String error, int status) {
    private static final int FORMAT = 1;

    /** Returns empty if the value is damaged or has a newer format. */
    static Optional<KeyedStartFailureRecord> of(Value value) {
        try {
            UrlEncodedFields fields = UrlEncodedFields.read(value.asBytes(), FORMAT);
            return Optional.of(new KeyedStartFailureRecord(
                    JobRecordFields.longText(fields, "key"),
                    JobRecordFields.text(fields, "host"),
                    JobRecordFields.time(fields.text("started_ms")),
                    JobRecordFields.text(fields, "error"),
                    Integer.parseInt(fields.text("status"))));
        } catch (IllegalArgumentException unreadable) {
            return Optional.empty();
        }
    }

    Value encoded() {
        return Value.text(UrlEncodedFields.ofFormat(FORMAT)
                .add("key", key)
                .add("host", host)
                .add("started_ms", time.toEpochMilli())
                .add("error", JobRecordFields.truncate(error, JobRecordFields.MAX_TEXT_LENGTH))
                .add("status", status)
                .encoded());
    }

    JobStatus.Start toApi() {
        return new JobStatus.Start(host, time, Optional.of(error), OptionalInt.of(status));
    }

    /** Returns a run without attempts, which stands for this start. */
    JobRunRecord asRun(String name) {
        JobRun run = new JobRun(
                name,
                key,
                JobRun.State.FAILED,
                0,
                host,
                0,
                time,
                Optional.empty(),
                OptionalInt.of(status),
                Optional.empty());
        return new JobRunRecord(run, Optional.empty(), 0, Optional.empty(), true);
    }
}
