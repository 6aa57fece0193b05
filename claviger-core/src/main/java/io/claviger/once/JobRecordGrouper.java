package io.claviger.once;

import io.claviger.internal.JobAndPoolNames;
import io.claviger.kv.Entry;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Groups a listing of records by job. It keeps only the jobs that can still get a record: the runs of
 * {@code a/b} may lie between those of {@code a}. Not thread-safe.
 *
 * <p>Internal; may change in any release.
 */
public final class JobRecordGrouper {
    private final Deque<JobStatusEvaluator> open = new ArrayDeque<>();
    private final Instant now;
    private final boolean withAllRuns;
    private final Predicate<JobStatusEvaluator> filter;
    private final int maxOpen;
    private final Consumer<JobStatusEvaluator> found;

    /**
     * Creates a grouper.
     *
     * @param withAllJobs whether it also finds the jobs that are not {@linkplain JobStatusEvaluator#isWatched watched}
     * @param found gets each job after its last record
     */
    public JobRecordGrouper(Instant now, boolean withAllJobs, Consumer<JobStatusEvaluator> found) {
        this(
                now,
                withAllJobs,
                withAllJobs ? JobStatusEvaluator::isKnown : JobStatusEvaluator::isWatched,
                Integer.MAX_VALUE,
                found);
    }

    private JobRecordGrouper(
            Instant now,
            boolean withAllRuns,
            Predicate<JobStatusEvaluator> filter,
            int maxOpen,
            Consumer<JobStatusEvaluator> found) {
        this.now = now;
        this.withAllRuns = withAllRuns;
        this.filter = filter;
        this.maxOpen = maxOpen;
        this.found = found;
    }

    /**
     * Returns a grouper that uses limited memory, and finds watched and other jobs.
     *
     * @param withAllRuns whether runs with a key of the caller's choice count too
     * @param maxOpen how many jobs it keeps, each with a name that continues the one before it
     */
    public static JobRecordGrouper ofAllJobs(
            Instant now, boolean withAllRuns, int maxOpen, Consumer<JobStatusEvaluator> found) {
        return new JobRecordGrouper(now, withAllRuns, JobStatusEvaluator::isKnown, maxOpen, found);
    }

    /** Adds the next record in the order of the keys. Returns false if it cannot keep the record's job. */
    public boolean add(Entry record) {
        closeBefore(record.key());
        // The notes of a job lie below its name, where another job may be open.
        for (JobStatusEvaluator job : open) {
            if (job.owns(record.key())) {
                job.add(record);
                return true;
            }
        }
        Optional<String> name = JobAndPoolNames.jobOfRecord(record.key());
        if (name.isPresent()) {
            if (open.size() == maxOpen) {
                return false;
            }
            open.push(new JobStatusEvaluator(name.get(), now, withAllRuns));
            open.getFirst().add(record);
        }
        return true;
    }

    /** Ends the listing. */
    public void finish() {
        closeBefore("");
    }

    private void closeBefore(String key) {
        while (!open.isEmpty() && !open.getFirst().encloses(key)) {
            JobStatusEvaluator job = open.pop();
            if (filter.test(job)) {
                found.accept(job);
            }
        }
    }
}
