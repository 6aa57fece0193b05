package io.claviger.once;

import io.claviger.internal.DerivedNames;
import io.claviger.kv.Entry;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;

/**
 * Divides a listing of records among their jobs. It keeps only the jobs that can still get a record: the runs of
 * {@code a/b} may lie between those of {@code a}. Not thread-safe.
 *
 * <p>Internal; may change in any release.
 */
public final class JobSurvey {
    private final Deque<JobHistory> open = new ArrayDeque<>();
    private final Instant now;
    private final boolean withAllJobs;
    private final Consumer<JobHistory> found;

    /**
     * Creates a survey.
     *
     * @param withAllJobs whether it also finds the jobs that are not {@linkplain JobHistory#isWatched watched}
     * @param found gets each job after its last record
     */
    public JobSurvey(Instant now, boolean withAllJobs, Consumer<JobHistory> found) {
        this.now = now;
        this.withAllJobs = withAllJobs;
        this.found = found;
    }

    /** Takes the next record in the order of the keys. */
    public void add(Entry record) {
        closeBefore(record.key());
        if (open.isEmpty() || !open.getFirst().owns(record.key())) {
            DerivedNames.jobOfRecord(record.key()).ifPresent(name -> open.push(new JobHistory(name, now, withAllJobs)));
        }
        if (!open.isEmpty()) {
            open.getFirst().add(record);
        }
    }

    /** Ends the listing. */
    public void finish() {
        closeBefore("");
    }

    private void closeBefore(String key) {
        while (!open.isEmpty() && !open.getFirst().encloses(key)) {
            JobHistory job = open.pop();
            if (withAllJobs ? job.isKnown() : job.isWatched()) {
                found.accept(job);
            }
        }
    }
}
