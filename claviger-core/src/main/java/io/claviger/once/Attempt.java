package io.claviger.once;

import io.claviger.ClavigerException;
import io.claviger.Lease;
import io.claviger.NotHoldingException;
import io.claviger.backend.TimeLimitedLease;
import io.claviger.backend.UserCallbacks;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.PutOptions;
import io.claviger.kv.Value;
import io.claviger.spi.LockBackend;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/**
 * An attempt at a run-once job. Its start is recorded, and its lock is held.
 *
 * <p>{@link Once#run} reports the end itself. After {@link Once#begin}, call one of the methods that return a future,
 * and release the lock when that is done. Only the first of these calls counts. The future fails with a
 * {@link NotHoldingException} if the lock is lost, and otherwise like a write of a {@link KeyValueStore}.
 *
 * <p>Thread-safe.
 */
public final class Attempt implements Once.Turn {
    /**
     * How long the write of a success is retried while the lock is held, for example on a full disk: one minute.
     * Without that write, the job would run again.
     */
    public static final Duration RECORDING_TIME = Duration.ofMinutes(1);

    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    /**
     * Where an attempt is recorded.
     *
     * @param previous the value that its record has replaced
     * @param notStarted lets a later call of the same job undo the attempt
     */
    record RecordingContext(
            KeyValueStore guarded,
            PutOptions retention,
            Optional<Value> previous,
            JobSummaryWriter summary,
            Runnable notStarted) {}

    private final LockBackend backend;
    private final Lease lease;
    private final JobRun run;
    private final JobRunRecord record;

    /** Empty for an extra run after a success. */
    private final Optional<RecordingContext> context;

    private final long startNanos;
    private final AtomicReference<CompletableFuture<Void>> end = new AtomicReference<>();

    Attempt(LockBackend backend, Lease lease, JobRunRecord record, Optional<RecordingContext> context) {
        this.backend = backend;
        this.lease = lease;
        this.run = record.run();
        this.record = record;
        this.context = context;
        this.startNanos = backend.time().nanoTime();
    }

    /** Returns the number of this attempt, from 1. After an earlier attempt, a part of the work may be done. */
    public int number() {
        return run.attempts();
    }

    /** Returns the key of the run. */
    public String key() {
        return run.key();
    }

    /** Returns the lease of the job's lock, with its fencing token. */
    public Lease lease() {
        return lease;
    }

    /** Records that the job has succeeded. */
    public CompletableFuture<Void> succeeded() {
        return ended(JobRun.State.SUCCEEDED, OptionalInt.empty(), Optional.empty());
    }

    /**
     * Records that the job has succeeded, with a result for all callers.
     *
     * @throws IllegalArgumentException if the result exceeds {@link Once#MAX_RESULT_BYTES}; nothing was recorded
     */
    public CompletableFuture<Void> succeeded(Value result) {
        if (result.length() > Once.MAX_RESULT_BYTES) {
            throw new IllegalArgumentException("a result has up to " + Once.MAX_RESULT_BYTES
                    + " bytes, but this one has " + result.length() + ". Store it elsewhere, and return its address");
        }
        return ended(JobRun.State.SUCCEEDED, OptionalInt.empty(), Optional.of(result));
    }

    /** Records that this attempt has failed. */
    public CompletableFuture<Void> failed() {
        return ended(JobRun.State.FAILED, OptionalInt.empty(), Optional.empty());
    }

    /** Records the end of a command: a success for the status 0, and otherwise a failure. */
    public CompletableFuture<Void> exited(int status) {
        return ended(
                status == 0 ? JobRun.State.SUCCEEDED : JobRun.State.FAILED, OptionalInt.of(status), Optional.empty());
    }

    /** Records that the job has not started at all, so that this attempt does not count (SPEC O3). */
    public CompletableFuture<Void> notStarted() {
        return endOnce(context -> {
            context.notStarted().run();
            return (context.previous().isPresent()
                            ? write(context, context.previous().get())
                            : context.guarded().deleteAsync(run.recordKey()).thenAccept(deleted -> {}))
                    .thenCompose(undone -> context.summary().restore());
        });
    }

    @Override
    public String toString() {
        return "attempt " + number() + " of " + Once.describe(run.name(), run.key());
    }

    private CompletableFuture<Void> ended(JobRun.State state, OptionalInt status, Optional<Value> result) {
        long now = backend.time().nanoTime();
        JobRunRecord ended =
                record.endedAs(run.ended(state, Optional.of(Duration.ofNanos(now - startNanos)), status, result));
        Value value = Value.text(ended.encoded());
        // A failure needs no retry: the next caller treats a missing report in the same way.
        return endOnce(context -> (state == JobRun.State.SUCCEEDED
                        ? writeUntil(context, value, now + RECORDING_TIME.toNanos())
                        : write(context, value))
                .thenCompose(written -> context.summary().end(ended)));
    }

    private CompletableFuture<Void> endOnce(Function<RecordingContext, CompletableFuture<Void>> writing) {
        if (context.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> mine = new CompletableFuture<>();
        CompletableFuture<Void> first = end.compareAndExchange(null, mine);
        if (first != null) {
            return first.copy();
        }
        CompletableFuture.completedFuture(context.get()).thenCompose(writing).whenComplete((done, failure) -> {
            if (failure == null) {
                mine.complete(null);
            } else {
                mine.completeExceptionally(UserCallbacks.cause(failure));
            }
        });
        return mine.copy();
    }

    private CompletableFuture<Void> writeUntil(RecordingContext context, Value ended, long deadlineNanos) {
        return write(context, ended).exceptionallyCompose(failure -> {
            Throwable cause = UserCallbacks.cause(failure);
            boolean isTransient = cause instanceof ClavigerException && !(cause instanceof NotHoldingException);
            if (!isTransient
                    || !TimeLimitedLease.unwrap(lease).isValid()
                    || backend.time().nanoTime() - deadlineNanos >= 0) {
                return CompletableFuture.failedFuture(cause);
            }
            CompletableFuture<Void> paused = new CompletableFuture<>();
            backend.time()
                    .schedule(
                            () -> UserCallbacks.run(backend.executor(), () -> paused.complete(null)),
                            RETRY_INTERVAL.toNanos());
            return paused.thenCompose(later -> writeUntil(context, ended, deadlineNanos));
        });
    }

    private CompletableFuture<Void> write(RecordingContext context, Value state) {
        return context.guarded()
                .putAsync(run.recordKey(), state, context.retention())
                .thenAccept(written -> {});
    }
}
