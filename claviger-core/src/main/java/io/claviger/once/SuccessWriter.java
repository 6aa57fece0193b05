package io.claviger.once;

import io.claviger.ClavigerException;
import io.claviger.IndeterminateException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.NotHoldingException;
import io.claviger.backend.DelayableRelease;
import io.claviger.backend.TimeLimitedLease;
import io.claviger.backend.UserCallbacks;
import io.claviger.engine.Rejection;
import io.claviger.internal.failure.AccessDenialReason;
import io.claviger.internal.failure.Reasons;
import io.claviger.internal.text.Durations;
import io.claviger.kv.KeyValueStore;
import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes the success of one attempt, and retries while the store may still accept it (SPEC O28). Without that write,
 * the job would run again. One try follows the other, so the fields need no lock.
 *
 * <p>The lease is only the client's estimate. A server's clock stands still while it is down, so the grant can outlast
 * the lease by any time. If the work has ended in time, only the guard of the write decides whether the lock is held.
 */
final class SuccessWriter {
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    private final LockClient client;
    private final TimeSource time;
    private final Lease lease;
    private final Supplier<Duration> limit;
    private final Consumer<String> warn;
    private final BiFunction<KeyValueStore, JobRunRecord, CompletableFuture<?>> put;
    private final CompletableFuture<Optional<String>> written = new CompletableFuture<>();
    private final long startNanos;
    private boolean hasEndedInTime;
    private JobRunRecord record;
    private Optional<String> whyResultIsDropped = Optional.empty();
    private Optional<Throwable> unanswered = Optional.empty();
    private boolean hasWarned;

    /**
     * Creates a writer at the end of the work.
     *
     * @param limit returns how long it may try in all. While the lease is valid, it tries for a minute in any case
     */
    SuccessWriter(
            LockClient client,
            Lease lease,
            JobRunRecord record,
            Supplier<Duration> limit,
            Consumer<String> warn,
            BiFunction<KeyValueStore, JobRunRecord, CompletableFuture<?>> put) {
        this.client = client;
        this.time = client.backend().time();
        this.lease = TimeLimitedLease.unwrap(lease);
        this.record = record;
        this.limit = limit;
        this.warn = warn;
        this.put = put;
        this.startNanos = time.nanoTime();
    }

    /** Begins to write. If the success was stored without its result, the future has the refusal of that result. */
    CompletableFuture<Optional<String>> start() {
        if (lease instanceof DelayableRelease delayable) {
            delayable.delayReleaseAfterLoss(written);
        }
        // In this order, a lease that was valid cannot have been released without waiting for the write.
        hasEndedInTime = lease.isValid();
        write();
        return written;
    }

    private void write() {
        boolean byToken = hasOutlastedLease();
        CompletableFuture.completedFuture(client)
                .thenCompose(same -> put.apply(guarded(byToken), record).thenRun(() -> {}))
                .whenComplete((done, failure) -> UserCallbacks.runHere(() -> onResponse(failure, byToken)));
    }

    /** A table refuses a write under a lease that has ended, without a request. */
    private boolean hasOutlastedLease() {
        return hasEndedInTime && !lease.isValid() && record.run().token() != 0;
    }

    private KeyValueStore guarded(boolean byToken) {
        KeyValueStore store = client.keyValues();
        return byToken ? store.ifHolding(lease.name(), lease.token()) : store.ifHolding(lease);
    }

    private void onResponse(@Nullable Throwable failure, boolean byToken) {
        if (failure == null) {
            written.complete(whyResultIsDropped);
            return;
        }
        Throwable cause = UserCallbacks.cause(failure);
        if (cause instanceof IndeterminateException && unanswered.isEmpty()) {
            unanswered = Optional.of(cause);
        }
        Duration elapsed = Duration.ofNanos(time.nanoTime() - startNanos);
        boolean isLate = elapsed.compareTo(Attempt.RECORDING_TIME) >= 0;
        if (cause instanceof NotHoldingException && !byToken && hasOutlastedLease()) {
            write();
        } else if (isLate && lacksRoom(cause) && record.run().result().isPresent()) {
            whyResultIsDropped = Optional.of(String.valueOf(cause.getMessage()));
            record = record.withoutResult();
            write();
        } else if (elapsed.compareTo(limitAfter(cause)) >= 0) {
            // The last failure would say that nothing was written, although an earlier try may have succeeded (K4).
            written.completeExceptionally(unanswered.orElse(cause));
        } else {
            time.schedule(() -> UserCallbacks.run(client.backend().executor(), this::write), RETRY_INTERVAL.toNanos());
            if (isLate) {
                warnOnce(cause);
            }
        }
    }

    private Duration limitAfter(Throwable cause) {
        if (!(cause instanceof ClavigerException) || cause instanceof NotHoldingException || !hasEndedInTime) {
            return Duration.ZERO;
        }
        // Any other refusal may be for ever, such as that of a closed client.
        boolean mayPass =
                OutageRetryPolicy.isTransient(cause) || lacksRoom(cause) || Reasons.has(cause, Rejection.NO_STORAGE);
        return Occurrence.max(
                mayPass ? limit.get() : Duration.ZERO, lease.isValid() ? Attempt.RECORDING_TIME : Duration.ZERO);
    }

    /** Returns whether a smaller value may fit. The record of the attempt has the room for a success without a result. */
    private static boolean lacksRoom(Throwable cause) {
        return Reasons.has(cause, Rejection.TOO_MANY_RECORDS)
                || Reasons.has(cause, Rejection.NO_MEMORY)
                || Reasons.has(cause, AccessDenialReason.LIMIT);
    }

    private void warnOnce(Throwable cause) {
        if (!hasWarned) {
            hasWarned = true;
            warn.accept(
                    "the success of " + Once.describe(lease.name(), record.run().key())
                            + " is still not recorded. Retrying for up to " + Durations.format(limit.get())
                            + ". If this process ends before that, the job may run again: " + cause.getMessage());
        }
    }
}
