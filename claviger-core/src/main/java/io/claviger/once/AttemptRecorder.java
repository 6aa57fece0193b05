package io.claviger.once;

import io.claviger.AttemptsExhaustedException;
import io.claviger.IndeterminateException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.backend.TimeLimitedLease;
import io.claviger.backend.UserCallbacks;
import io.claviger.internal.ClientLabel;
import io.claviger.internal.JobAndPoolNames;
import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.PutOptions;
import io.claviger.kv.Value;
import java.time.Clock;
import java.time.ZoneId;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decides from the record of a run whether a caller makes an attempt, and records it (SPEC O1 to O3).
 *
 * @param attempts the number of attempts of all callers together
 * @param extraRun whether the caller makes an attempt regardless of the record (O23)
 * @param retriesOutages whether a call keeps trying during an outage (O21)
 * @param log gets warnings, and the reason why a call does nothing
 * @param unstarted an attempt of this job that may be recorded although it has never begun
 */
record AttemptRecorder(
        int attempts,
        Clock clock,
        boolean watched,
        boolean extraRun,
        boolean retriesOutages,
        BiConsumer<System.Logger.Level, String> log,
        AtomicReference<@Nullable UnstartedAttempt> unstarted) {
    /** The value of an attempt's record, and the value that it has replaced. */
    record UnstartedAttempt(String recordKey, Value written, Optional<Entry> previous) {}

    static AttemptRecorder defaults() {
        return new AttemptRecorder(
                Once.DEFAULT_ATTEMPTS,
                Clock.system(ZoneId.systemDefault()),
                true,
                false,
                false,
                (level, text) -> System.getLogger(Once.class.getName()).log(level, text),
                new AtomicReference<@Nullable UnstartedAttempt>());
    }

    AttemptRecorder withAttempts(int limit) {
        return new AttemptRecorder(limit, clock, watched, extraRun, retriesOutages, log, unstarted);
    }

    AttemptRecorder withClock(Clock other) {
        return new AttemptRecorder(attempts, other, watched, extraRun, retriesOutages, log, unstarted);
    }

    AttemptRecorder withLog(BiConsumer<System.Logger.Level, String> other) {
        return new AttemptRecorder(attempts, clock, watched, extraRun, retriesOutages, other, unstarted);
    }

    AttemptRecorder unwatched() {
        return new AttemptRecorder(attempts, clock, false, extraRun, retriesOutages, log, unstarted);
    }

    AttemptRecorder asExtraRun() {
        return new AttemptRecorder(attempts, clock, watched, true, retriesOutages, log, unstarted);
    }

    AttemptRecorder retryingOutages() {
        return new AttemptRecorder(attempts, clock, watched, extraRun, true, log, unstarted);
    }

    /** Does the work of {@link Once#begin}. */
    CompletableFuture<Once.Turn> begin(LockClient client, Lease lease, String key, Optional<Occurrence> occurrence) {
        KeyValueStore guarded = client.keyValues().ifHolding(lease);
        Function<JobRunRecord, JobSummaryWriter> summaries = first -> new JobSummaryWriter(
                client.backend(),
                guarded,
                first,
                clock.instant(),
                text -> log.accept(System.Logger.Level.WARNING, text));
        return guarded.getAsync(JobAndPoolNames.onceRecord(lease.name(), key)).thenCompose(read -> {
            Optional<Entry> stored = read.flatMap(this::withoutUnstarted);
            Optional<JobRun> previous = stored.map(AttemptRecorder::parseRun);
            boolean succeeded = previous.filter(run -> run.state() == JobRun.State.SUCCEEDED)
                    .isPresent();
            if (succeeded && !extraRun) {
                return summaries
                        .apply(new JobRunRecord(previous.get(), occurrence, attempts, Optional.empty(), watched))
                        .begin()
                        .thenApply(summarized -> done(previous.get()));
            }
            JobRun run = next(key, previous, lease);
            JobRunRecord record = new JobRunRecord(
                    run,
                    occurrence,
                    Math.max(attempts, run.attempts()),
                    TimeLimitedLease.timeLeft(lease).map(run.started()::plus),
                    watched);
            if (succeeded) {
                // If this run crashed with a record of its own, a stand-by would repeat the job.
                return CompletableFuture.completedFuture(
                        new Attempt(client.backend(), lease, record, Optional.empty()));
            }
            PutOptions retention = new PutOptions(occurrence.map(Occurrence::retention));
            Value value = Value.text(record.encoded());
            Runnable notStarted = () -> unstarted.set(new UnstartedAttempt(run.recordKey(), value, stored));
            return guarded.putAsync(run.recordKey(), value, retention)
                    .whenComplete((written, failure) -> {
                        // A write that has surely failed must not hide an earlier one.
                        if (failure == null) {
                            unstarted.set(null);
                        } else if (UserCallbacks.cause(failure) instanceof IndeterminateException) {
                            notStarted.run();
                        }
                    })
                    .thenCompose(written -> {
                        JobSummaryWriter summary = summaries.apply(record);
                        Attempt.RecordingContext records = new Attempt.RecordingContext(
                                guarded, retention, stored.map(Entry::value), summary, notStarted);
                        return summary.begin().thenApply(summarized -> {
                            summary.lostLock().ifPresent(notHolding -> {
                                notStarted.run();
                                throw notHolding;
                            });
                            return new Attempt(client.backend(), lease, record, Optional.of(records));
                        });
                    });
        });
    }

    /** An outage may have kept this caller from undoing its attempt. Only this caller knows that it has not begun. */
    private Optional<Entry> withoutUnstarted(Entry stored) {
        return Optional.ofNullable(unstarted.get())
                .filter(own -> own.recordKey().equals(stored.key())
                        && Arrays.equals(own.written().asBytes(), stored.value().asBytes()))
                .map(UnstartedAttempt::previous)
                .orElse(Optional.of(stored));
    }

    Once.Done done(JobRun run) {
        log.accept(
                System.Logger.Level.DEBUG,
                "the job " + Once.describe(run.name(), run.key()) + " does not run, because it has succeeded on "
                        + run.host());
        return new Once.Done(run);
    }

    private static JobRun parseRun(Entry record) {
        return JobRun.of(record)
                .orElseThrow(() -> new RejectedException("the record '" + record.key()
                        + "' is damaged or comes from a newer version. Upgrade Claviger, or forget the run"));
    }

    private JobRun next(String key, Optional<JobRun> previous, Lease lease) {
        int used = previous.map(JobRun::attempts).orElse(0);
        if (previous.isPresent() && used >= attempts && !extraRun) {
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
                Math.min(used, Integer.MAX_VALUE - 1) + 1,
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
