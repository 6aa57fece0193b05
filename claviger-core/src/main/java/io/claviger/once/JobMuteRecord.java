package io.claviger.once;

import io.claviger.internal.text.UrlEncodedFields;
import io.claviger.kv.Value;
import java.time.Instant;
import java.util.Optional;

/** The record that mutes a job until a time (SPEC O22). It expires then, and no start rewrites it. */
record JobMuteRecord(Instant until) {
    private static final int FORMAT = 1;
    private static final String UNTIL = "until_ms";

    /** Returns empty if the value is damaged or has a newer format. */
    static Optional<JobMuteRecord> of(Value value) {
        try {
            return Optional.of(new JobMuteRecord(JobRecordFields.time(
                    UrlEncodedFields.read(value.asBytes(), FORMAT).text(UNTIL))));
        } catch (IllegalArgumentException unreadable) {
            return Optional.empty();
        }
    }

    Value encoded() {
        return Value.text(UrlEncodedFields.ofFormat(FORMAT)
                .add(UNTIL, until.toEpochMilli())
                .encoded());
    }
}
