package io.claviger.once;

import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.kv.Entry;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Groups a listing of records by job. It keeps only the jobs that can still get a record: the runs of
 * {@code a/b} may lie between those of {@code a}. Not thread-safe.
 *
 * <p>Internal; may change in any release.
 */
public final class JobRecordGrouper {
    private final Deque<JobStatusEvaluator> open = new ArrayDeque<>();
    private final Instant now;
    private final int maxOpen;
    private final Consumer<JobStatusEvaluator> found;

    /**
     * Creates a grouper.
     *
     * @param maxOpen how many jobs it keeps, each with a name that continues the one before it
     * @param found gets each {@linkplain JobStatusEvaluator#isKnown known} job after its last record
     */
    public JobRecordGrouper(Instant now, int maxOpen, Consumer<JobStatusEvaluator> found) {
        this.now = now;
        this.maxOpen = maxOpen;
        this.found = found;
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
            open.push(new JobStatusEvaluator(name.get(), now, true));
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
            if (job.isKnown()) {
                found.accept(job);
            }
        }
    }
}
