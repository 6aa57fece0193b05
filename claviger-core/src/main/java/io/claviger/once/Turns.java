package io.claviger.once;

import io.claviger.AttemptsExhaustedException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.internal.ClientLabel;
import io.claviger.internal.DerivedNames;
import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.PutOptions;
import io.claviger.kv.Value;
import io.claviger.spi.LimitedLease;
import java.time.Clock;
import java.time.ZoneId;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Decides from the record of a run whether a caller makes an attempt, and records it (SPEC O1 to O3).
 *
 * @param attempts the number of attempts of all callers together
 * @param log gets warnings, and the reason why a call does nothing
 */
record Turns(int attempts, Clock clock, boolean watched, BiConsumer<System.Logger.Level, String> log) {
    static Turns defaults() {
        return new Turns(
                Once.DEFAULT_ATTEMPTS,
                Clock.system(ZoneId.systemDefault()),
                true,
                (level, text) -> System.getLogger(Once.class.getName()).log(level, text));
    }

    /** Does the work of {@link Once#begin}. */
    CompletableFuture<Once.Turn> begin(LockClient client, Lease lease, String key, Optional<Occurrence> occurrence) {
        KeyValueStore guarded = client.keyValues().ifHolding(lease);
        Function<RunRecord, SummaryWriter> summaries = first -> new SummaryWriter(
                client.backend(),
                guarded,
                first,
                clock.instant(),
                text -> log.accept(System.Logger.Level.WARNING, text));
        return guarded.getAsync(DerivedNames.onceRecord(lease.name(), key)).thenCompose(stored -> {
            Optional<JobRun> previous = stored.map(Turns::readable);
            if (previous.filter(run -> run.state() == JobRun.State.SUCCEEDED).isPresent()) {
                return summaries
                        .apply(new RunRecord(previous.get(), occurrence, attempts, Optional.empty(), watched))
                        .begin()
                        .thenApply(noted -> done(previous.get()));
            }
            JobRun run = next(key, previous, lease);
            RunRecord record = new RunRecord(
                    run, occurrence, attempts, LimitedLease.timeLeft(lease).map(run.started()::plus), watched);
            PutOptions retention = new PutOptions(occurrence.map(Occurrence::retention));
            return guarded.putAsync(run.recordKey(), Value.text(record.encoded()), retention)
                    .thenCompose(written -> {
                        SummaryWriter summary = summaries.apply(record);
                        return summary.begin()
                                .thenApply(noted -> new Attempt(
                                        client.backend(),
                                        lease,
                                        guarded,
                                        retention,
                                        record,
                                        stored.map(Entry::value),
                                        summary));
                    });
        });
    }

    Once.Done done(JobRun run) {
        log.accept(
                System.Logger.Level.DEBUG,
                "the job " + Once.describe(run.name(), run.key()) + " does not run, because it has succeeded on "
                        + run.host());
        return new Once.Done(run);
    }

    private static JobRun readable(Entry record) {
        return JobRun.of(record)
                .orElseThrow(() -> new RejectedException("the record '" + record.key()
                        + "' is damaged or comes from a newer version. Upgrade Claviger, or forget the run"));
    }

    private JobRun next(String key, Optional<JobRun> previous, Lease lease) {
        int used = previous.map(JobRun::attempts).orElse(0);
        if (previous.isPresent() && used >= attempts) {
            JobRun last = previous.get().abandoned();
            throw new AttemptsExhaustedException(
                    Once.describe(lease.name(), key) + " has no attempt left: attempt " + used + " on " + last.host()
                            + (last.state() == JobRun.State.FAILED ? " failed" : " lost its lock")
                            + ". Allow more attempts, or forget the run",
                    last);
        }
        return new JobRun(
                lease.name(),
                key,
                JobRun.State.RUNNING,
                used + 1,
                ClientLabel.host(),
                tokenOf(lease),
                clock.instant(),
                Optional.empty(),
                OptionalInt.empty(),
                Optional.empty());
    }

    private static long tokenOf(Lease lease) {
        try {
            return lease.token().value();
        } catch (UnsupportedOperationException tableWithoutTokens) {
            return 0;
        }
    }
}
