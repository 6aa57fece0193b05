package io.claviger.once;

import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.internal.text.UrlEncodedFields;
import io.claviger.kv.Value;
import java.time.Instant;
import java.util.Optional;

/**
 * The time between a success of a job and a later run, in which other runs were due (SPEC O47). A start records only
 * these two, so it needs no parser and no further read. {@link GapHistory} derives the keys between them.
 *
 * @param success the occurrence of that success
 * @param until the scheduled time of the later run, or the start of its period, by the settings of that success
 */
record GapRecord(Occurrence success, Instant until) {
    private static final int FORMAT = 1;

    /** Returns the gap before a run, unless the job's tolerance covers it, or its schedule has changed. */
    static Optional<GapRecord> between(Occurrence success, Occurrence own, Instant now) {
        if (now.isBefore(success.due()) || own.competesWith(success)) {
            return Optional.empty();
        }
        return Optional.of(new GapRecord(success, own.startAsSeenBy(success)))
                .filter(gap -> gap.until.isAfter(success.next()));
    }

    /** Returns empty for a damaged record, or one of a newer format. */
    static Optional<GapRecord> of(Value value) {
        try {
            UrlEncodedFields fields = UrlEncodedFields.read(value.asBytes(), FORMAT);
            return Optional.of(new GapRecord(
                            JobRecordFields.occurrence(JobRecordFields.longText(fields, "key"), fields),
                            JobRecordFields.time(fields.text("until_ms"))))
                    .filter(GapRecord::isPlausible);
        } catch (IllegalArgumentException unreadable) {
            return Optional.empty();
        }
    }

    private boolean isPlausible() {
        return Occurrence.isPlausible(success.start())
                && success.start().isBefore(success.next())
                && success.next().isBefore(until)
                && Occurrence.isPlausible(until);
    }

    /** All starts after one success have the same key, so a job that keeps failing has only one record. */
    String recordKey(String name) {
        return JobAndPoolNames.onceGaps(name) + success.next().toEpochMilli();
    }

    Value encoded() {
        return Value.text(JobRecordFields.add(UrlEncodedFields.ofFormat(FORMAT).add("key", success.key()), success)
                .add("until_ms", until.toEpochMilli())
                .encoded());
    }
}
