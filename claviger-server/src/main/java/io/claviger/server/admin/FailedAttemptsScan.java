package io.claviger.server.admin;

import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.once.FailedAttempt;
import io.claviger.once.FailedAttemptsRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Reads the failed attempts that a job has kept, for its page in the console (SPEC O40). */
record FailedAttemptsScan(String name) implements RecordScanScheduler.Scan {
    record Listing(long timeMillis, List<Attempt> attempts) {}

    record Attempt(
            String key,
            int attempt,
            String host,
            long timeMillis,
            String ended,
            String reason,
            String output,
            @Nullable String missingOutput) {
        static Attempt of(FailedAttempt kept) {
            return new Attempt(
                    kept.key(),
                    kept.number(),
                    kept.host(),
                    kept.time().toEpochMilli(),
                    kept.ended(),
                    kept.reason(),
                    kept.output().text(),
                    kept.output().gap().map(FailedAttempt.Gap::words).orElse(null));
        }
    }

    @Override
    public IntFunction<Object> run(RecordScanner records) {
        String key = JobAndPoolNames.onceFailedAttempts(name);
        List<Attempt> attempts = new ArrayList<>();
        if (records.caller().maySeeRecord(key)) {
            records.engine()
                    .query(machine -> machine.record(key))
                    .flatMap(record ->
                            FailedAttemptsRecord.of(RecordScanner.entry(record).value()))
                    .ifPresent(record -> record.attempts().forEach(kept -> attempts.add(Attempt.of(kept))));
        }
        return page -> new Listing(System.currentTimeMillis(), attempts);
    }
}
