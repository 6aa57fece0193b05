package io.claviger.once;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.backend.UserCallbacks;
import io.claviger.internal.failure.AccessDenialReason;
import io.claviger.internal.failure.Reasons;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.kv.KeyValueStore;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Writes a job's notes: the records that are written without the job's lock. The role {@code lock} allows only writes
 * that the record's own lock guards. Taking the job's lock for them could make another host skip its run, so they have
 * {@linkplain JobAndPoolNames#onceNotesLock a lock of their own}, which only a client with that role needs.
 */
final class JobNoteWriter {
    private static final Duration MAX_WAIT = Duration.ofSeconds(5);

    private JobNoteWriter() {}

    /**
     * Tries the unguarded write. If the role does not allow it, makes the guarded write under the lock of the notes.
     */
    static CompletableFuture<?> write(
            LockClient client,
            String job,
            Function<KeyValueStore, CompletableFuture<?>> unguarded,
            Function<KeyValueStore, CompletableFuture<?>> guarded) {
        return unguarded
                .apply(client.keyValues())
                .thenRun(() -> {})
                .exceptionallyCompose(failure -> Reasons.has(failure, AccessDenialReason.ROLE)
                        ? underLock(client, job, guarded)
                        : CompletableFuture.failedFuture(UserCallbacks.cause(failure)));
    }

    private static CompletableFuture<Void> underLock(
            LockClient client, String job, Function<KeyValueStore, CompletableFuture<?>> write) {
        String name = JobAndPoolNames.onceNotesLock(job);
        return client.lock(name).acquireAsync(MAX_WAIT).thenCompose(granted -> {
            Lease lease = granted.orElseThrow(
                    () -> new RejectedException("the lock '" + name + "' is taken. See: claviger why"));
            CompletableFuture<Void> written = CompletableFuture.completedFuture(lease)
                    .thenCompose(held ->
                            write.apply(client.keyValues().ifHolding(held)).thenRun(() -> {}));
            return written.exceptionally(failure -> null)
                    .thenCompose(ended -> lease.releaseAsync().exceptionally(lost -> null))
                    .thenCompose(released -> written);
        });
    }
}
