package io.claviger.once;

import io.claviger.backend.UserCallbacks;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** The runs that {@link JobRuns#endedBefore} has found. Immutable. */
public final class OldRuns {
    /** The number of deletions that are under way at a time. */
    static final int BATCH_SIZE = 200;

    private record StoredRecord(String key, long version) {}

    private final KeyValueStore store;
    private final List<StoredRecord> runs = new ArrayList<>();

    /** Without the run that has followed it, an old failure to start would count again. */
    private final List<StoredRecord> failedStarts = new ArrayList<>();

    private final Set<String> jobsWithFailedAttempts = new HashSet<>();
    private final Instant found = Instant.now();

    OldRuns(KeyValueStore store, Iterable<Entry> records, String prefix, Instant time, Predicate<JobRun> isRunning) {
        this.store = store;
        Set<String> periodic = new HashSet<>();
        for (Entry record : records) {
            Optional<String> job = JobAndPoolNames.jobOfRecord(record.key()).filter(name -> name.startsWith(prefix));
            if (job.isEmpty()) {
                continue;
            }
            StoredRecord stored = new StoredRecord(record.key(), record.version());
            if (record.key().equals(JobAndPoolNames.onceKeyedStart(job.get()))) {
                KeyedStartFailureRecord.of(record.value())
                        .filter(start -> start.time().isBefore(time))
                        .ifPresent(start -> failedStarts.add(stored));
            } else if (record.key().equals(JobAndPoolNames.onceFailedAttempts(job.get()))) {
                jobsWithFailedAttempts.add(job.get());
            } else if (JobRunRecord.hasKeyOfCaller(record)) {
                JobRunRecord.of(record)
                        .filter(run -> run.end().isBefore(time) && !isRunning.test(run.run()))
                        .ifPresent(run -> runs.add(stored));
            } else if (!record.key().equals(JobAndPoolNames.onceMute(job.get()))) {
                periodic.add(job.get());
            }
        }
        // A run of a periodic job looks like any other if its caller has named the key.
        Predicate<StoredRecord> isOfPeriodicJob = record ->
                periodic.contains(JobAndPoolNames.jobOfRecord(record.key()).orElseThrow());
        runs.removeIf(isOfPeriodicJob);
        failedStarts.removeIf(isOfPeriodicJob);
    }

    /** Returns the number of runs. */
    public int count() {
        return runs.size();
    }

    /** Returns the time of the search. */
    Instant found() {
        return found;
    }

    /** Returns the keys of the runs as a {@link FailedAttempt} has them, for each job that keeps failed attempts. */
    Map<String, Set<String>> keysOfJobsWithFailedAttempts() {
        return runs.stream()
                .flatMap(run -> JobAndPoolNames.ofOnceRecord(run.key()).stream())
                .filter(run -> jobsWithFailedAttempts.contains(run.name()))
                .collect(Collectors.groupingBy(
                        JobAndPoolNames.ParsedName::name,
                        Collectors.mapping(run -> FailedAttempt.truncated(run.part()), Collectors.toSet())));
    }

    /**
     * Deletes the runs, except those that have changed since they were found. Each of their keys can then run again.
     * <b>Blocks</b>, and fails like a write of a {@link KeyValueStore}; some runs may have been deleted by then.
     *
     * @param progress gets the number of runs that were deleted so far, from time to time
     * @return the number of deleted runs
     */
    public int forget(IntConsumer progress) {
        int deleted = delete(runs, progress);
        delete(failedStarts, starts -> {});
        return deleted;
    }

    private int delete(List<StoredRecord> records, IntConsumer progress) {
        int deleted = 0;
        for (int first = 0; first < records.size(); first += BATCH_SIZE) {
            List<CompletableFuture<Boolean>> batch =
                    records.subList(first, Math.min(records.size(), first + BATCH_SIZE)).stream()
                            .map(record -> store.atomicDeleteAsync(record.key(), record.version()))
                            .toList();
            for (CompletableFuture<Boolean> deletion : batch) {
                deleted += UserCallbacks.join(deletion) ? 1 : 0;
            }
            progress.accept(deleted);
        }
        return deleted;
    }
}
