package io.claviger.once;

import io.claviger.RejectedException;
import io.claviger.backend.ThrottledReads;
import io.claviger.backend.UserCallbacks;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.PutOptions;
import io.claviger.spi.SystemTimeSource;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Reads and changes the {@link FailedAttemptsRecord}s. Each write names the version that it has read, because an operator
 * forgets attempts without the job's lock. Calls fail like those of a {@link KeyValueStore}. Thread-safe.
 *
 * <p>Internal; may change in any release.
 */
public final class FailedAttemptStore {
    private static final int MAX_TRIES = 3;
    private static final Duration MIN_TIME_LEFT = Duration.ofSeconds(1);

    private final KeyValueStore store;

    /** @param store guarded by the job's lock if the caller has only the role {@code lock} */
    public FailedAttemptStore(KeyValueStore store) {
        this.store = store;
    }

    /**
     * Returns the attempts of a job, the newest first. <b>Blocks</b>.
     *
     * @throws RejectedException also if the record cannot be read
     */
    public List<FailedAttempt> read(String job) {
        return UserCallbacks.join(get(JobAndPoolNames.onceFailedAttempts(job)))
                .map(entry -> parse(entry).attempts())
                .orElse(List.of());
    }

    /** Adds an attempt. The record then stays for the time {@code keep}. */
    public CompletableFuture<Void> add(String job, FailedAttempt attempt, Duration keep) {
        return update(job, MAX_TRIES, stored -> {
            FailedAttemptsRecord before = stored.map(entry -> parse(entry).keptFor(keep))
                    .orElseGet(() -> new FailedAttemptsRecord(List.of(), keep));
            FailedAttemptsRecord next = before.with(attempt);
            if (next.equals(before)) {
                return CompletableFuture.completedFuture(true);
            }
            return store.atomicPutAsync(
                            JobAndPoolNames.onceFailedAttempts(job),
                            next.encoded(),
                            stored.map(Entry::version).orElse(KeyValueStore.ABSENT),
                            PutOptions.timeToLive(next.keep()))
                    .thenApply(Optional::isPresent);
        });
    }

    /**
     * Notes that an attempt has succeeded. It writes only if its host has failed since its last success, or if another
     * host has a warning.
     *
     * @param isPeriodic whether the key of the attempt comes from a period or a schedule
     */
    public CompletableFuture<Void> succeeded(Attempt attempt, boolean isPeriodic) {
        JobRun run = attempt.run();
        return edit(
                run.name(), record -> record.afterSuccess(run.host(), FailedAttempt.truncated(run.key()), isPeriodic));
    }

    /** Removes the attempts of a run. <b>Blocks</b>. */
    public void forget(String job, String key) {
        String stored = FailedAttempt.truncated(key);
        UserCallbacks.join(remove(job, attempt -> attempt.key().equals(stored)));
    }

    /** Removes the attempts of old runs, but none that were made since these runs were found. <b>Blocks</b>. */
    public void forget(OldRuns runs) {
        List<Map.Entry<String, Set<String>>> jobs =
                List.copyOf(runs.keysOfJobsWithFailedAttempts().entrySet());
        for (int first = 0; first < jobs.size(); first += OldRuns.BATCH_SIZE) {
            List<CompletableFuture<Void>> batch =
                    jobs.subList(first, Math.min(jobs.size(), first + OldRuns.BATCH_SIZE)).stream()
                            .map(job -> remove(
                                    job.getKey(),
                                    attempt -> job.getValue().contains(attempt.key())
                                            && attempt.time().isBefore(runs.found())))
                            .toList();
            batch.forEach(UserCallbacks::join);
        }
    }

    private CompletableFuture<Void> remove(String job, Predicate<FailedAttempt> isForgotten) {
        return edit(job, record -> record.without(isForgotten));
    }

    /** Changes a record, which keeps its time to live. A record that is missing or cannot be read stays as it is. */
    private CompletableFuture<Void> edit(String job, UnaryOperator<FailedAttemptsRecord> change) {
        try {
            return update(job, MAX_TRIES, stored -> {
                Optional<FailedAttemptsRecord> before = stored.flatMap(entry -> FailedAttemptsRecord.of(entry.value()));
                Optional<FailedAttemptsRecord> after = before.map(change);
                return after.equals(before)
                        ? CompletableFuture.completedFuture(true)
                        : replace(stored.orElseThrow(), after.orElseThrow());
            });
        } catch (IllegalArgumentException keyTooLong) {
            // A name can leave room for a short key of a run, but not for this record. Some stores count bytes.
            return CompletableFuture.completedFuture(null);
        }
    }

    private CompletableFuture<Boolean> replace(Entry stored, FailedAttemptsRecord next) {
        if (next.attempts().isEmpty()) {
            return store.atomicDeleteAsync(stored.key(), stored.version());
        }
        Duration left = Occurrence.max(stored.timeLeft().orElse(next.keep()), MIN_TIME_LEFT);
        return store.atomicPutAsync(stored.key(), next.encoded(), stored.version(), PutOptions.timeToLive(left))
                .thenApply(Optional::isPresent);
    }

    /** @param write gets the stored record, and returns false if that has changed meanwhile */
    private CompletableFuture<Void> update(
            String job, int tries, Function<Optional<Entry>, CompletableFuture<Boolean>> write) {
        String key = JobAndPoolNames.onceFailedAttempts(job);
        return get(key).thenCompose(write).thenCompose(written -> {
            if (!written && tries == 1) {
                throw new RejectedException("the record '" + key + "' keeps changing. Try again");
            }
            return written ? CompletableFuture.completedFuture(null) : update(job, tries - 1, write);
        });
    }

    private CompletableFuture<Optional<Entry>> get(String key) {
        return ThrottledReads.retryAsync(
                SystemTimeSource.INSTANCE, UserCallbacks.defaultExecutor(), () -> store.getAsync(key));
    }

    private static FailedAttemptsRecord parse(Entry entry) {
        return FailedAttemptsRecord.of(entry.value())
                .orElseThrow(() -> new RejectedException("the record '" + entry.key()
                        + "' is damaged or comes from a newer version. Upgrade Claviger, or delete that record"));
    }
}
